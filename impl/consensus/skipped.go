package consensus

import (
	"encoding/binary"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// usualSilence is how long a leader has been silent at the vote of a usual early election: vacancyAge, and as long again for
// the first turns.
const usualSilence = 2 * vacancyAge

// skippedTimeout is an election timeout that runs after the election, since a voter has not waited for it before.
//
// Each vote carries the rest of the voter's, and the candidate adopts the longest. So the winner respects voters with a higher
// multiplier. So does the winner of a further election, since its majority includes one of these voters.
type skippedTimeout struct {
	mu  sync.Mutex
	end time.Time
}

// extend makes the timeout last for at least d from now.
func (s *skippedTimeout) extend(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if end := time.Now().Add(d); end.After(s.end) {
		s.end = end
	}
}

func (s *skippedTimeout) rest() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return max(time.Until(s.end), 0)
}

// attachTo puts the rest of the timeout into a vote. raft uses the field Peers only before its protocol version 2.
func (s *skippedTimeout) attachTo(vote *raft.RequestVoteResponse) {
	if rest := s.rest(); rest > 0 {
		vote.Peers = binary.AppendVarint(nil, int64(rest))
	}
}

// adoptFrom extends the timeout to the one that a vote carries, if any.
func (s *skippedTimeout) adoptFrom(vote *raft.RequestVoteResponse) {
	if rest, size := binary.Varint(vote.Peers); size > 0 {
		s.extend(time.Duration(rest))
	}
}

// skipTimeout records that this server is about to vote, for itself or another, although raft may still have a leader.
//
// A leader that has hung before it was found gone has used up a part of the timeout. Only the silence beyond usualSilence
// counts, which leaves a margin for the turns that an election after the timeout would have needed.
func (n *Node) skipTimeout() {
	silence := n.vacancy.silence()
	if silence >= n.timeout {
		return
	}
	waited := max(silence-usualSilence, 0)
	n.vacancy.skipped.extend(n.timeout - waited)
}

// SkippedTimeout returns what is left of the timeout that an early election has skipped, or else 0. For that time the former
// leader may still run, unaware of a successor. For example, with the default timing the result is 5 s right after a usual early
// election, and 2.5 s if the leader had been silent for 4 s.
func (n *Node) SkippedTimeout() time.Duration { return n.vacancy.skipped.rest() }
