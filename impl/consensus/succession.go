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
// The followers' timeouts need not end together: one with a slow disk has had its last contact later. So a candidate asks a
// voter again while that still follows the leader. And so that turns which overlap split no vote, a server that has granted
// a pre-vote gives its rival a turn's time to win, before it asks itself. If their requests cross, as on a slow link, the
// one with the later turn holds back the pre-votes that it gets.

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
		if !n.sleep(left) {
			return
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

// A candidacy is this server's part in the first election after the loss of a leader.
type candidacy struct {
	turn  time.Time   // when it begins to ask
	end   time.Time   // when it stops asking again
	lasts func() bool // reports whether it still needs pre-votes
}

// candidacyAfterTimeout returns the candidacy for which raft wants pre-votes for a term. ok is false in any later election,
// which raft's random timeouts have spread out already.
func (n *Node) candidacyAfterTimeout(term uint64) (c candidacy, ok bool) {
	place, ok := n.place(raft.ServerID(n.id))
	if !ok {
		return candidacy{}, false
	}
	timedOut := n.raft.LastContact().Add(n.timeout)
	c = candidacy{
		turn:  timedOut.Add(firstTurn + time.Duration(place)*n.turnLength()),
		end:   timedOut.Add(n.timeout),
		lasts: func() bool { return n.raft.State() == raft.Candidate && n.raft.CurrentTerm() < term },
	}
	return c, time.Until(c.turn) > 0 || time.Until(c.end) > 0
}

func (n *Node) turnLength() time.Duration { return minTurn + n.timeout/turnsPerTimeout }

// canvass asks a voter for its pre-vote when it is the candidate's turn. If the candidacy ends first, the response is empty.
func (n *Node) canvass(c candidacy, voter raft.Server, request *raft.RequestPreVoteRequest) (raft.RequestPreVoteResponse, error) {
	lastsUntil := func(t time.Time) bool { return n.sleep(time.Until(t)) && c.lasts() }
	outlasts := func(grant *time.Time, by time.Duration) bool { return grant == nil || lastsUntil(grant.Add(by)) }
	next := c.turn
	for lastsUntil(next) && outlasts(n.grantedRival.Load(), n.turnLength()) {
		asked := time.Now()
		resp, err := n.serial.askPreVote(voter, request)
		stillFollows := err == nil && resp.Term < request.Term
		if stillFollows && time.Now().Before(c.end) {
			next = time.Now().Add(minTurn)
			continue
		}
		roundTrip := time.Since(asked) // a predecessor needs as long before its request for a vote arrives
		resp.Granted = resp.Granted && outlasts(n.grantedPredecessor.Load(), n.turnLength()+roundTrip)
		return resp, err
	}
	return raft.RequestPreVoteResponse{}, nil
}

// sleep waits for d. It returns false as soon as the Node closes.
func (n *Node) sleep(d time.Duration) bool {
	select {
	case <-n.log.closing:
		return false
	case <-time.After(d):
		return true
	}
}

// noteGrant wraps the response channel of a rival's request for a pre-vote, to record when raft grants it.
func (t serialTransport) noteGrant(rival raft.ServerID, out chan<- raft.RPCResponse) chan<- raft.RPCResponse {
	return beforeResponse(t, out, func(r *raft.RequestPreVoteResponse) {
		if r.Granted {
			t.node.recordGrant(rival)
		}
	})
}

func (n *Node) recordGrant(rival raft.ServerID) {
	now := time.Now()
	n.grantedRival.Store(&now)
	own, _ := n.place(raft.ServerID(n.id))
	if other, ok := n.place(rival); ok && other < own {
		n.grantedPredecessor.Store(&now)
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
