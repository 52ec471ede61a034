package liveness

import (
	"time"

	"tribune/impl/config"
	"tribune/scenarios/spec"
)

const (
	// backlogWindow is the interval of the samples of a Backlog, and so the lag from which a server is behind.
	backlogWindow = 2 * time.Second

	// A leader sends one message in each round, which is a round trip and the follower's sync. A server that catches up
	// completes at least one in margin of the rounds that fit into a window.
	margin = 5
	// roundOverhead stands for all else that a round may need, such as reading the entries, or a new segment of the log.
	roundOverhead = 5 * time.Millisecond
	fullMessage   = 64  // entries
	smallEntry    = 256 // bytes

	// TCP sends initialWindow packets without waiting. A lost one may cost retransmitTime, and a round trip.
	packetSize     = 1460 // bytes
	initialWindow  = 10
	retransmitTime = 200 * time.Millisecond

	// However slow its link and disk, a server gains minFetched entries in a window if a message holds fullMessage of them.
	// With smaller messages it gains fewer in proportion.
	minFetched = 100
	// Or else it receives minReceived bytes of large entries or of a snapshot. That is an eighth of what the narrowest
	// sound link carries, and several times more than heartbeats and a full message of small entries.
	minReceived = 32 << 10
	// maxAttempts bounds the bytes that may arrive while the log stays as it is, in multiples of the largest transfer.
	// Otherwise a transfer that always starts over would count as progress.
	maxAttempts = 2
)

// A Sample is the state of one server's replication at one moment.
type Sample struct {
	At       time.Duration
	End      uint64 // the last index of its log or snapshot
	Goal     uint64 // the last index of its leader, or at least the commit index
	Received uint64 // bytes of raft's requests since the previous sample
	Link     Link   // over which it gets them
}

// A Link is what limits the speed at which a server fetches entries.
type Link struct {
	Step      time.Duration // a round trip and a sync
	Loss      float64       // the probability for each packet
	Bandwidth int64         // in bits per second; 0 is unlimited
}

// rounds returns the least number of messages of a size that a server completes in a window, with the margin.
func (l Link) rounds(messageSize int) float64 {
	packets := float64(messageSize/packetSize + 2) // with the last part, and the response
	round := (l.Step + roundOverhead).Seconds() + packets*l.Loss*(retransmitTime+l.Step).Seconds()
	if l.Bandwidth > 0 {
		round += float64(8*messageSize) / float64(l.Bandwidth)
	}
	return backlogWindow.Seconds() / round / margin
}

// A Backlog follows the log of one server. The time to catch up depends on what the server has missed, so no fixed
// allowance covers it. While the server catches up, it is part of no period. One that is behind and gains too little stays
// in its period.
type Backlog struct {
	perMessage   int           // small entries
	maxMessage   uint64        // bytes
	snapshotSize func() uint64 // of the largest snapshot that the server may be sent

	last     Sample
	unstored uint64 // bytes that it has received since it fell behind, or since its log last grew
	shrinks  bool
}

// NewBacklog returns the backlog of a server that has no sample yet.
func NewBacklog(sizes spec.AgentSizes, snapshotSize func() uint64) *Backlog {
	limits := config.Sizes(sizes).WithDefaults()
	perMessage := min(limits.MessageEntries, max(limits.Message/smallEntry, 1), fullMessage)
	defaultMessage := config.Sizes{}.WithDefaults().Message // a smaller limit does not split a large entry
	return &Backlog{
		perMessage:   perMessage,
		maxMessage:   uint64(max(limits.Message, defaultMessage)),
		snapshotSize: snapshotSize,
	}
}

// IsDue reports whether it is time for the next sample.
func (b *Backlog) IsDue(now time.Duration) bool { return now-b.last.At >= backlogWindow }

// Add records a sample that is due.
func (b *Backlog) Add(s Sample) {
	previous := b.last
	b.last = s
	isBehind := s.End < previous.Goal
	if isBehind && s.End == previous.End {
		b.unstored += s.Received
	} else {
		b.unstored = 0
	}
	minEntries, minBytes := b.floor(s.Link)
	switch {
	case !isBehind:
		b.shrinks = false
	case s.End >= previous.End+minEntries: // many small entries
		b.shrinks = true
	case s.Received >= minBytes: // large entries, or a snapshot
		b.shrinks = b.unstored <= maxAttempts*max(b.maxMessage, b.snapshotSize())
	default: // it is stuck, or far too slow
		b.shrinks = false
	}
}

// floor returns the entries, or else the bytes, that a server gains in a window while it catches up over a link.
func (b *Backlog) floor(l Link) (entries, bytes uint64) {
	perRound := min(b.perMessage, initialWindow*packetSize/smallEntry) // more may need a further round trip
	entries = uint64(l.rounds(perRound*smallEntry) * float64(perRound))
	bytes = entries * smallEntry
	leastEntries := uint64((b.perMessage*minFetched + fullMessage - 1) / fullMessage)
	return max(entries, leastEntries), max(bytes, minReceived)
}

// Shrinks reports whether the server was behind at the last sample, and was catching up.
func (b *Backlog) Shrinks() bool { return b.shrinks }
