package consensus

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// raft looks at a follower's last contact only every one to two timeouts, and a follower refuses its vote until it has
// looked. So an election begins up to three timeouts after the leader's last message. watchTimeout makes raft look as
// soon as the timeout has passed.
//
// Those random delays were also what kept candidates apart. Now all followers become candidates at about the same
// moment, so they take turns instead. For example, s2 leads s1, s2 and s3, with a timeout of 5 s. After its crash, s3
// asks for pre-votes at 5.15 s. If s3 is down or its log is shorter, s1 asks at 5.95 s. If both fail, raft's own
// random election timeouts follow. The turns begin after the last leader, so the leadership goes round the whole group
// even if some servers crash whenever they lead.
//
// On a slow link, the request of s3 may arrive when s1 has its turn already. Then s1 holds back the pre-votes that it
// gets, until s3 has had the time to win.

const (
	// firstTurn is how long the first candidate waits for the timeouts of the other followers. A leader's messages are
	// up to 100 ms apart, and so are the last contacts of its followers.
	firstTurn = 150 * time.Millisecond
	// minTurn is the part of a turn that does not grow with the timeout. It covers that difference and a message's delay.
	minTurn = 300 * time.Millisecond
	// turnsPerTimeout gives the rest of a turn. A longer timeout is a sign of slower machines.
	turnsPerTimeout = 10
)

// watchTimeout makes raft check its last contact whenever that has become one timeout old, until the Node closes.
func (n *Node) watchTimeout() {
	var checked time.Time // the last contact that has timed out
	for {
		contact := n.raft.LastContact()
		silence := time.Since(contact)
		left := n.timeout - silence
		if silence >= n.timeout {
			hasTurn := n.lastLeader.Load() != nil // or else only raft's random delays keep the candidates apart
			if hasTurn && !contact.Equal(checked) && n.raft.State() == raft.Follower {
				n.wakeFollower()
			}
			checked = contact
			left = max(n.timeout, baseTimeout) // no later contact can expire sooner, except on a server that is alone
		}
		select {
		case <-n.log.closing:
			return
		case <-time.After(left):
		}
	}
}

// wakeFollower makes raft check its last contact now. raft does that when its timeout is lowered, so wakeFollower
// raises the timeout by a nanosecond, and restores it.
func (n *Node) wakeFollower() {
	n.reloadMu.Lock()
	defer n.reloadMu.Unlock()
	usual := n.raft.ReloadableConfig()
	raised := usual
	raised.HeartbeatTimeout++
	raised.ElectionTimeout++ // it must not be the shorter one
	if err := errors.Join(n.raft.ReloadConfig(raised), n.raft.ReloadConfig(usual)); err != nil {
		n.config.Logger.Warn("could not wake raft after its timeout; an election may begin late", "error", err)
	}
}

// takeTurn calls ask for a pre-vote for a term when it is this candidate's turn, and reports whether the response still
// counts. Only the first election after the loss of a leader has to wait.
func (n *Node) takeTurn(term uint64, ask func()) bool {
	place, ok := n.place(raft.ServerID(n.id))
	turn := n.timeout + firstTurn + time.Duration(place)*n.turnLength()
	if !ok || n.Contact() >= turn {
		ask()
		return true
	}
	if !n.staysCandidate(term, turn-n.Contact()) {
		return false
	}
	ask()
	asked := n.predecessorAsked.Load()
	return asked == nil || n.staysCandidate(term, n.turnLength()-time.Since(*asked))
}

func (n *Node) turnLength() time.Duration { return minTurn + n.timeout/turnsPerTimeout }

// staysCandidate waits for d, and reports whether this server then still needs pre-votes for a term.
func (n *Node) staysCandidate(term uint64, d time.Duration) bool {
	select {
	case <-n.log.closing:
		return false
	case <-time.After(d):
		return n.raft.State() == raft.Candidate && n.raft.CurrentTerm() < term
	}
}

// notePreVote records the arrival of another candidate's request, if that one has an earlier turn.
func (n *Node) notePreVote(candidate raft.ServerID) {
	own, _ := n.place(raft.ServerID(n.id))
	if other, ok := n.place(candidate); ok && other < own {
		n.predecessorAsked.Store(new(time.Now()))
	}
}

// place returns how many voters have their turn before the server id. ok is false if no leader has been known yet.
func (n *Node) place(id raft.ServerID) (place int, ok bool) {
	lastLeader := n.lastLeader.Load()
	if lastLeader == nil {
		return 0, false
	}
	group := n.raft.GetConfiguration().Configuration().Servers
	// A leader that has only stepped down comes last. If it is no longer in the group, the turns begin at the top.
	first := 1 + slices.IndexFunc(group, func(s raft.Server) bool { return s.ID == *lastLeader })
	for _, s := range slices.Concat(group[first:], group[:first]) {
		switch {
		case s.Suffrage != raft.Voter:
		case s.ID == id:
			return place, true
		default:
			place++
		}
	}
	return place, true
}

// observeLeader is the filter of a raft.Observer without a channel. raft calls it on its main goroutine.
func (n *Node) observeLeader(o *raft.Observation) bool {
	change, ok := o.Data.(raft.LeaderObservation)
	if !ok {
		return false
	}
	if change.LeaderID != "" {
		n.lastLeader.Store(&change.LeaderID)
	}
	select {
	case n.leaderChanges <- struct{}{}:
	default:
	}
	return false
}

// LeaderChanges returns a channel that receives when the result of Leader has changed. It must have a single reader.
func (n *Node) LeaderChanges() <-chan struct{} { return n.leaderChanges }
