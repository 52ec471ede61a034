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
// moment, so they take turns instead. For example, s2 leads s1, s2 and s3, with a timeout of 5 s. After its crash, s1
// asks for pre-votes at 5.15 s. If s1 is down or its log is shorter, s3 asks at 5.95 s. If both fail, raft's own
// random election timeouts follow.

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
	var checked time.Time // the last contact for which raft was woken; without any contact, raft's own timer applies
	for {
		contact := n.raft.LastContact()
		silence := time.Since(contact)
		left := n.timeout - silence
		if silence >= n.timeout {
			if !contact.Equal(checked) && n.raft.State() == raft.Follower {
				n.wakeFollower()
			}
			checked = contact
			left = n.timeout // no later contact can expire sooner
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

// awaitTurn waits until this candidate may ask for pre-votes for a term, and reports whether it still needs them.
// Only the first election after the loss of a leader has to wait.
func (n *Node) awaitTurn(term uint64) bool {
	lastLeader := n.lastLeader.Load()
	if lastLeader == nil {
		return true
	}
	group := n.raft.GetConfiguration().Configuration().Servers
	turn := n.timeout + turnDelay(placeInSuccession(group, raft.ServerID(n.id), *lastLeader), n.timeout)
	silence := n.Contact()
	if silence >= turn {
		return true
	}
	select {
	case <-n.log.closing:
		return false
	case <-time.After(turn - silence):
	}
	return n.raft.State() == raft.Candidate && n.raft.CurrentTerm() < term
}

// placeInSuccession returns how many voters have their turn before the server self.
func placeInSuccession(group []raft.Server, self, lastLeader raft.ServerID) int {
	successors := slices.DeleteFunc(slices.Clone(group), func(s raft.Server) bool {
		return s.Suffrage != raft.Voter || s.ID == lastLeader
	})
	place := slices.IndexFunc(successors, func(s raft.Server) bool { return s.ID == self })
	if place < 0 { // a leader that has stepped down comes last, since the others have heard from it more recently
		return len(successors)
	}
	return place
}

// turnDelay returns how long after its timeout a candidate has its turn.
func turnDelay(place int, timeout time.Duration) time.Duration {
	return firstTurn + time.Duration(place)*(minTurn+timeout/turnsPerTimeout)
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
