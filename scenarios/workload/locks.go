package workload

import (
	"fmt"
	"strings"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// locks is the workload of clients that compete for a lock, and of an operator that destroys sessions.
type locks struct {
	*lock
	operator   *sim.Node
	contenders []*sim.Node
}

func newLocks(s *base.Env) Workload {
	l := &locks{lock: newLock(s)}
	if s.Plan.Scenario.Workload.Groups[spec.Contenders] > 0 {
		s.Cluster.Lock = l
		l.operator = s.AddNode("operator")
		l.contenders = s.AddGroup(contendersGroup)
	}
	return l
}

func describeLocks(s spec.Scenario) string {
	w := s.Workload
	if w.Groups[spec.Contenders] == 0 {
		return ""
	}
	sessions := fmt.Sprintf("have a TTL of %v", lockTTL)
	if w.Sessions == spec.SessionsHealth {
		sessions = "have the health checks of a client agent and its service (ID job)"
	}
	return fmt.Sprintf("Sessions of contenders %s and a lock-delay of %v.", sessions, w.LockDelay)
}

// Start implements Workload.
func (l *locks) Start() []*sim.Node {
	if len(l.contenders) == 0 {
		return nil
	}
	first := l.Plan.Scenario.Topology.Clients + 3
	l.operator.Start(l.operate(first+len(l.contenders), l.operator.Name()))
	for i, n := range l.contenders {
		n.Start(l.compete(i, first+i, n.Name()))
	}
	if l.usesHealthChecks() && l.Plan.Scenario.Checks.Bounds != "" {
		l.Cluster.Every(cluster.CheckInterval, l.checkSessions)
	}
	return append([]*sim.Node{l.operator}, l.contenders...)
}

// Settle implements Workload.
func (l *locks) Settle(r *verdict.Recovered) {
	if len(l.contenders) > 0 {
		r.Lock = l.Cluster.Until(l.Plan.Scenario.Recovery.Lock.Duration, l.reacquired)
	}
}

// Report implements Workload.
func (l *locks) Report(r *verdict.Result) {
	if len(l.contenders) > 0 {
		r.Lock = &verdict.Locking{
			Writes:  l.resource.writes,
			Tokens:  len(l.acquisitions),
			Late:    l.resource.late,
			History: l.history,
		}
	}
}

const (
	lockKey = "lock"
	lockTTL = 10 * time.Second
)

// lock is one lock that clients compete for. It guards a resource outside the cluster.
type lock struct {
	*base.Env
	destroy      chan string   // sessions for the operator to destroy
	holder       string        // the last client to acquire the lock, while it believes that it holds it
	acquisitions []acquisition // in the order of their return
	freeSince    time.Duration // when checkHandover first saw the lock free or last reported it; 0 once it is held
	resource     resource

	history   []linearizability.LockOp
	ttlStart  map[string]time.Duration // by session: call time of the last acknowledged creation or renewal
	destroyed map[string]bool          // sessions with a request to destroy them
	released  map[string]bool          // sessions that may have released the lock
}

func newLock(s *base.Env) *lock {
	return &lock{
		Env:       s,
		destroy:   make(chan string, 1),
		ttlStart:  map[string]time.Duration{},
		destroyed: map[string]bool{},
		released:  map[string]bool{},
	}
}

// Holder implements cluster.Lock.
func (l *lock) Holder() string { return l.holder }

// DestroySession implements cluster.Lock.
func (l *lock) DestroySession() {
	select {
	case l.destroy <- l.resource.session:
	default: // an earlier request is still queued
	}
}

// reacquired reports whether a contender got the lock since the faults and restores ended.
func (l *lock) reacquired() (bool, string) {
	n := len(l.acquisitions)
	return n > 0 && l.acquisitions[n-1].returned > l.Healed, "no contender has acquired the lock during the recovery"
}

// record executes an operation on the lock or a session and adds it to the history.
func (l *lock) record(c *base.Client, kind linearizability.LockKind, session string,
	f func(*linearizability.LockOp) error) error {
	o := linearizability.LockOp{ID: l.NewID(), Client: c.Number, Kind: kind, Session: session, Call: l.World.Now()}
	switch kind { // each may take effect long before its response arrives
	case linearizability.LockDestroy:
		l.destroyed[session] = true
	case linearizability.LockRelease:
		l.released[session] = true
	}
	err := f(&o)
	o.Return = l.World.Now()
	o.Outcome = base.Outcome(err)
	if err != nil {
		o.Error = err.Error()
		if o.Outcome == linearizability.Unknown && kind == linearizability.LockAcquire && strings.Contains(o.Error,
			"invalid session") {
			o.Outcome = linearizability.OK
			o.Gone = true
		}
	}
	if kind == linearizability.LockRelease {
		l.released[session] = o.Done || o.Outcome == linearizability.Unknown
	}
	l.World.Recordf(trace.Op, c.Name, "", "lock: %s %s: %s done=%t gone=%t %s %d", kind, session, o.Outcome, o.Done,
		o.Gone, o.Holder, o.Token)
	l.history = append(l.history, o)
	return err
}

// acquisition is one acquisition of the lock.
type acquisition struct {
	token    uint64
	returned time.Duration // when the read of the token returned
}

// recordAcquisition records an acquisition that began at started, and checks its token, which must be higher than those
// of the acquisitions that had returned by then.
func (l *lock) recordAcquisition(client string, token uint64, started time.Duration) {
	for _, a := range l.acquisitions {
		if a.returned < started && a.token >= token {
			invariant.FencingTokens.Violate(l.World,
				"%s got token %d, but token %d was issued earlier", client, token, a.token)
		}
	}
	l.checkLockDelay(client)
	l.acquisitions = append(l.acquisitions, acquisition{token, l.World.Now()})
	l.holder = client
}

// checkLockDelay reports an acquisition before the lock-delay of the last holder was over: the holder did not
// release the lock, and less than the lock-delay has passed since the earliest possible end of its session.
func (l *lock) checkLockDelay(client string) {
	delay := l.Plan.Scenario.Workload.LockDelay.Duration
	var latest *linearizability.LockOp
	for i := len(l.history) - 1; i >= 0; i-- {
		o := &l.history[i]
		acquired := o.Kind == linearizability.LockAcquire && o.Done
		switch {
		case acquired && latest == nil:
			latest = o
		case acquired && o.Session != latest.Session:
			elapsed := latest.Return - l.earliestEnd(o.Session)
			if !l.released[o.Session] && elapsed < l.Plan.Scenario.Earliest(delay) {
				invariant.LockDelay.Violate(l.World,
					"%s acquired the lock at %v, at most %v after the end of the session "+
						"of another holder, which did not release it and has a lock-delay of %v",
					client, latest.Return, elapsed, delay)
			}
			return
		}
	}
}

// earliestEnd returns a lower bound on when a session ended: the start of the last request that found it alive, or
// the expiry of its TTL if that is later and nothing else can have ended it.
func (l *lock) earliestEnd(session string) (end time.Duration) {
	for _, o := range l.history {
		if o.Alive() == session {
			end = max(end, o.Call)
		}
	}
	memberLeft := l.Cluster.Affected(nemesis.EndsMembership, 0, l.Plan.MemberNames()...)
	if started, known := l.ttlStart[session]; known && !l.destroyed[session] && !memberLeft {
		end = max(end, started+l.Plan.Scenario.Earliest(lockTTL))
	}
	return end
}

// resource is the resource that the lock guards. It sees each write with its fencing token, the
// LockIndex of the acquisition (Kleppmann, How to do distributed locking, 2016), and refuses tokens that
// are lower than an earlier one.
type resource struct {
	token   uint64 // the highest so far
	session string // the session that wrote with that token
	writes  int
	late    []string // writes that arrived after a later holder's write
}

// recordWrite records the arrival of a holder's write.
func (l *lock) recordWrite(client, session string, token uint64) {
	r := &l.resource
	r.writes++
	switch {
	case len(l.Cluster.Losses()) > 0: // a lost acquisition lets the next holder have the same token, at the same time
		return
	case token < r.token:
		r.late = append(r.late, fmt.Sprintf("at %v %s with token %d, after token %d", l.World.Now(), client, token,
			r.token))
		return
	case token == r.token && session != r.session && r.session != "":
		invariant.FencingTokens.Violate(l.World, "%s has token %d, and so does another holder", client, token)
	}
	r.token = token
	r.session = session
}
