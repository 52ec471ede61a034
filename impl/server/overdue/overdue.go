// Package overdue decides when followers replace a leader that serves nobody. raft keeps such a leader for as long as its
// heartbeats arrive (hashicorp/raft#503). The rule is:
//
//	Each follower sends the leader probes, which wait there like a write. If a majority without the leader has waited for an
//	election timeout, and was itself in order all that time, it refuses the leader's messages, and elects another.
//
// The rule ends outages, not slowness. If the cause is the load, the successor is no better. So each deposition doubles the
// limit, until the cluster has been calm for a while.
//
// This package knows no network. Package server sends the probes, and package consensus refuses the messages.
package overdue

import (
	"sync/atomic"
	"time"
)

const (
	// ProbeInterval is the pause between two probes of the leader. A probe that takes as long is late.
	ProbeInterval = 500 * time.Millisecond
	// CheckInterval is the pause between two calls of [Judge.Check].
	CheckInterval = ProbeInterval / 2

	// connectTime does not count against a new leader. With TLS, the first probe needs four more round trips than the others.
	connectTime = time.Second
	// calmTime is how long no probe must wait for an election timeout, before that is the limit again.
	calmTime = time.Minute
)

// A Charge says that a voter has waited for Limit for the leader of Term. The zero value is no charge.
type Charge struct {
	Term  uint64
	Limit time.Duration
}

// A Follower is a server during the term of one leader.
type Follower interface {
	// Wait returns for how long the leader's response to a probe has been due.
	Wait() time.Duration
	// Poll probes the voters other than this server and the leader, until a deadline.
	Poll(deadline time.Time) Poll
	// CanVote reports whether this server could take part in an election at once, given free space on its disk.
	CanVote() bool
	// HasRoom reports whether its disk has that space. The test is costly.
	HasRoom() bool
	// Shun begins to refuse the messages of the leader, which has exceeded a limit. It reports whether it did.
	Shun(limit time.Duration) bool
	// Shuns reports whether this server still refuses them.
	Shuns() bool
}

// A Poll is what the other followers have said.
type Poll struct {
	Responses []Charge // one for each voter that has responded in time
	Needed    int      // how many of them make a majority with this server
}

func (p Poll) reachesMajority() bool { return len(p.Responses) >= p.Needed }

// agrees reports whether enough voters charge the leader of a term, and returns the highest of their limits.
func (p Poll) agrees(term uint64) (limit time.Duration, ok bool) {
	charges := 0
	for _, c := range p.Responses {
		if c.Term == term {
			charges++
			limit = max(limit, c.Limit)
		}
	}
	return limit, charges >= p.Needed
}

// A Judge applies the rule for one server, to one leader after another. The zero value is ready for Begin. Only Charge may be
// called concurrently.
type Judge struct {
	charge atomic.Pointer[Charge] // may be nil

	term        uint64
	timeout     time.Duration // of elections
	countsFrom  time.Time     // an earlier wait does not count
	lastOverdue time.Time     // when the wait that counts was last at the limit

	// These outlast a term.
	raisedLimit time.Duration
	lastOutage  time.Time // when a probe had last waited for an election timeout
}

// Begin turns to the leader of a term.
func (j *Judge) Begin(term uint64, electionTimeout time.Duration) {
	j.term = term
	j.timeout = electionTimeout
	j.countFrom(time.Now().Add(connectTime))
}

// End withdraws any charge against the leader of the term.
func (j *Judge) End() { j.charge.Store(nil) }

// Charge returns what this server tells the other followers.
func (j *Judge) Charge() Charge {
	if c := j.charge.Load(); c != nil {
		return *c
	}
	return Charge{}
}

// Check applies the rule once. due is the time for which the call was planned, so a server that was itself held up, as by a
// pause of its machine, does not count as in order.
func (j *Judge) Check(f Follower, due time.Time) {
	wait := f.Wait()
	j.count(wait)
	if f.Shuns() {
		return // the charge stands meanwhile, since the others may not have seen it yet
	}
	isOverdue := j.isOverdue()
	if !isOverdue {
		j.charge.Store(nil)
		if wait < ProbeInterval {
			return
		}
	}

	// The leader is late. That counts only while a majority without it would do better.
	others := f.Poll(due.Add(ProbeInterval))
	if !others.reachesMajority() || !j.couldVote(f) {
		j.charge.Store(nil)
		j.countFrom(time.Now())
		return
	}
	if !isOverdue {
		return
	}

	limit := j.limit()
	j.charge.Store(&Charge{j.term, limit})
	theirLimit, agreed := others.agrees(j.term)
	if agreed && f.Shun(limit) {
		j.raisedLimit = 2 * max(limit, theirLimit)
		j.countFrom(time.Now())
	}
}

// count records for how long the current probe has waited.
func (j *Judge) count(wait time.Duration) {
	if wait >= j.timeout {
		j.lastOutage = time.Now()
	}
	if time.Since(j.lastOutage) > calmTime {
		j.raisedLimit = 0
	}
	counted := min(wait, time.Since(j.countsFrom))
	if counted >= j.limit() {
		j.lastOverdue = time.Now()
	}
}

// countFrom forgets all waiting before a time.
func (j *Judge) countFrom(t time.Time) {
	j.countsFrom = t
	j.lastOverdue = time.Time{}
}

func (j *Judge) limit() time.Duration { return max(j.timeout, j.raisedLimit) }

// isOverdue reports whether the leader has exceeded the limit within the last timeout. If a response ended that at once, it
// could arrive after another voter has begun to refuse the leader, and leave that voter alone.
func (j *Judge) isOverdue() bool { return time.Since(j.lastOverdue) < j.timeout }

// couldVote reports whether an election would get this server's vote. It tests the free space once for each charge.
func (j *Judge) couldVote(f Follower) bool {
	if !f.CanVote() {
		return false
	}
	isNewCharge := j.isOverdue() && j.charge.Load() == nil
	return !isNewCharge || f.HasRoom()
}
