package consensus

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// The timeout is for a leader that may only be slow. If a leader is gone (see Node.whyGone), its followers elect early. The
// package comment explains why that is safe.
//
// For example, s2 leads s1, s2 and s3, and is killed. After 0.75 s of silence, s1 and s3 each probe s2, are refused, and
// take the leadership for vacant. s3 has the first turn, and asks for pre-votes at 0.9 s. If its log is shorter, s1 asks at
// 1.2 s. If neither gets them, the election after the timeout follows as usual.
//
// raft begins an election before its timeout only without pre-votes. So electEarly collects them itself.

const (
	// vacancyAge is the silence after which a leader's read lease has ended, with a margin for the rates of clocks.
	vacancyAge = baseLease * 3 / 2
	// probeInterval is the pause between the probes of a silent leader. It is less than a turn, so that the followers find
	// a vacancy at about the same time.
	probeInterval = minTurn / 2
)

// vacancy is what a follower knows about the silence of its leader.
type vacancy struct {
	watched    uint64        // the last term for which watchLeader was started; only forward uses it
	elections  chan struct{} // asks forward to begin an early election
	handedOver atomic.Bool   // the last election before a timeout was the leader's wish
	skipped    skippedTimeout

	mu     sync.Mutex
	heard  time.Time // when a leader's message or a request for a vote last arrived
	vacant uint64    // the term whose leader has been found gone since then; 0: none
}

// hear records a message that raft has yet to see, and ends a vacancy.
func (v *vacancy) hear() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.heard = time.Now()
	v.vacant = 0
}

func (v *vacancy) silence() time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	return time.Since(v.heard)
}

// declare records that the leader of a term is gone, unless its lease may still last. It reports whether it did.
func (v *vacancy) declare(term uint64) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if time.Since(v.heard) < vacancyAge || term < v.vacant {
		return false
	}
	v.vacant = term
	return true
}

// isVacant reports whether the leader of the current term has been found gone.
func (n *Node) isVacant() bool {
	n.vacancy.mu.Lock()
	term := n.vacancy.vacant
	n.vacancy.mu.Unlock()
	return term != 0 && term == n.raft.CurrentTerm()
}

// mayElectEarly reports whether there is a vacancy, and raft has not begun an election of its own.
func (n *Node) mayElectEarly() bool { return n.isVacant() && n.raft.State() == raft.Follower }

// hasLostLeader reports whether this server should vote, even if raft still has a leader.
func (n *Node) hasLostLeader() bool {
	// The loser of an election without pre-votes stays a candidate for a while, with the winner as its leader. If the
	// winner is lost in that time, raft never forgets it.
	hasTimedOut := n.raft.State() == raft.Candidate && n.Contact() >= n.timeout && n.vacancy.silence() >= vacancyAge
	return hasTimedOut || n.isVacant()
}

// awaitEarlierLease delays a request for a vote just after a restart, since this server may have renewed a leader's lease
// just before it. If the Node closes first, it returns errClosed, and raft must not see the request.
func (n *Node) awaitEarlierLease(rpc raft.RPC) error {
	r, ok := rpc.Command.(*raft.RequestVoteRequest)
	if !ok || !n.hadState || r.LeadershipTransfer {
		return nil
	}
	leaseEnd := n.opened.Add(min(vacancyAge, n.timeout))
	if !n.sleep(time.Until(leaseEnd)) {
		return errClosed
	}
	return nil
}

// applyVacancy prepares a request for raft, which would refuse all candidates while it has a leader. Only forward's
// goroutine calls it.
func (n *Node) applyVacancy(rpc raft.RPC) {
	switch r := rpc.Command.(type) {
	case *raft.RequestPreVoteRequest:
		if _, leader := n.Leader(); leader != "" && n.hasLostLeader() {
			r.Addr = []byte(leader) // raft makes an exception for its leader, and otherwise only logs this address
		}
		return // a pre-vote changes nothing
	case *raft.RequestVoteRequest:
		if n.hasLostLeader() {
			r.LeadershipTransfer = true
			n.skipTimeout()
		}
	case *raft.TimeoutNowRequest:
		n.vacancy.handedOver.Store(true)
	}
	n.vacancy.hear()
}

// watch starts watchLeader for the sender of a request, unless it has been started. Only forward calls it.
func (n *Node) watch(r *raft.AppendEntriesRequest) {
	term := r.Term
	if term <= n.vacancy.watched {
		return
	}
	n.vacancy.watched = term
	leader := raft.Server{ID: raft.ServerID(r.ID), Address: n.transport.DecodePeer(r.Addr)}
	n.serial.wg.Go(func() { n.watchLeader(leader, term) })
}

// watchLeader probes the leader of a term whenever it is silent, until that term is over or the Node closes.
func (n *Node) watchLeader(leader raft.Server, term uint64) {
	for pause := vacancyAge; n.sleep(pause) && n.raft.CurrentTerm() <= term; {
		switch silence := n.vacancy.silence(); {
		case silence < vacancyAge:
			pause = vacancyAge - silence
		case silence >= n.timeout || n.isVacant(): // nothing is left to find out, unless the leader returns
			pause = vacancyAge
		case n.hasOldVoter(): // as a leader, it would ignore the skipped timeout
			pause = vacancyAge
		default:
			pause = probeInterval
			if reason := n.whyGone(leader); reason != nil && n.vacancy.declare(term) {
				n.config.Logger.Info("the leader seems gone; this server is ready for an early election",
					"leader", leader.Address, "reason", reason)
				n.electEarly(term + 1)
			}
		}
	}
}

// hasOldVoter reports whether a voter is known to run a release without early elections.
func (n *Node) hasOldVoter() bool {
	isOld := n.config.PredatesEarlyElections
	if isOld == nil {
		return false
	}
	voters := votersOf(n.raft.GetConfiguration().Configuration().Servers)
	return slices.ContainsFunc(voters, func(s raft.Server) bool { return isOld(string(s.ID)) })
}

// electEarly asks for pre-votes for a term in the background, and begins the election if a majority grants them.
func (n *Node) electEarly(term uint64) {
	voters := votersOf(n.raft.GetConfiguration().Configuration().Servers)
	place, ok := n.place(raft.ServerID(n.id))
	if !ok || !slices.ContainsFunc(voters, n.isSelf) {
		return
	}
	declared := time.Now()
	c := candidacy{
		turn:  declared.Add(firstTurn + time.Duration(place)*minTurn),
		end:   declared.Add(n.timeout),
		lasts: func() bool { return n.mayElectEarly() && n.vacancy.silence() > time.Since(declared) },
	}
	last := n.lastStored()
	request := &raft.RequestPreVoteRequest{RPCHeader: n.header(), Term: term, LastLogIndex: last.Index, LastLogTerm: last.Term}
	var missing atomic.Int64
	missing.Store(int64(len(voters) / 2)) // besides its own
	for _, voter := range slices.DeleteFunc(voters, n.isSelf) {
		n.serial.wg.Go(func() {
			resp, err := n.canvass(c, voter, request)
			if err != nil || !resp.Granted || !c.lasts() {
				return
			}
			if missing.Add(-1) == 0 {
				select {
				case n.vacancy.elections <- struct{}{}:
				case <-n.log.closing:
				}
			}
		})
	}
}

// lastStored returns the entry by which raft compares logs in an election.
func (n *Node) lastStored() EntryID {
	entry := EntryID{n.raftStat("last_log_index"), n.raftStat("last_log_term")}
	if snapshot := n.lastSnapshot(); snapshot > entry.Index {
		return EntryID{snapshot, n.raftStat("last_snapshot_term")}
	}
	return entry
}
