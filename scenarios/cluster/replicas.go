package cluster

import (
	"cmp"
	"time"

	"tribune/impl/fsm"
	"tribune/impl/store"
	"tribune/scenarios/cluster/diff"
	"tribune/scenarios/spec/invariant"
)

// replicas compares the states of the servers of a raft group during the run. Comparing only at the end would miss
// every difference that a later write overwrites.
type replicas struct {
	cluster   *Cluster
	servers   []string
	interval  time.Duration   // between the rounds of comparisons; a comparison costs as much as a snapshot
	due       []time.Duration // by server: the earliest time of its next comparison
	compared  []uint64        // by server: its index at its last comparison; reset while it lags, is down or is paused
	suspended bool            // a difference is being confirmed, or was reported and may cause others
	differing []string        // the two servers of the reported difference

	applied func(server string) uint64  // raft's applied index, or 0 if the server is down or paused
	digest  func(server string) string  // "" if unknown
	capture func(server string) replica // may block; returns the zero value if the state is unknown
}

// replica is the state of a server at one moment.
type replica struct {
	applied uint64
	digest  string
	tables  *store.Txn // to explain a difference; nil if unknown
}

// difference describes how two replicas with different digests differ. Each where completes a sentence: "on s1".
func difference(a replica, whereA string, b replica, whereB string) string {
	const unexplained = "the digests of their states differ"
	if a.tables == nil || b.tables == nil {
		return unexplained
	}
	stateA, errA := fsm.Export(a.tables)
	stateB, errB := fsm.Export(b.tables)
	if err := cmp.Or(errA, errB); err != nil {
		return err.Error()
	}
	first := diff.First(diff.Side{Where: whereA, State: stateA}, diff.Side{Where: whereB, State: stateB})
	return cmp.Or(first, unexplained)
}

// catchUpLag is a lag in log entries. A server that is this far behind is compared as soon as it has caught up.
const catchUpLag = 20

func newReplicas(c *Cluster, servers []string) *replicas {
	s := c.Plan.Scenario
	return &replicas{
		cluster: c, servers: servers, due: make([]time.Duration, len(servers)), compared: make([]uint64, len(servers)),
		interval: time.Second * time.Duration(1+s.Topology.Agents/10+s.Workload.Keys/100),
		applied: func(server string) uint64 {
			if a := c.processes[server]; a != nil && !c.World.Node(server).Paused() {
				return a.Raft().Status().Applied
			}
			return 0
		},
		digest: func(server string) (digest string) {
			digest, _, _ = c.processes[server].State() // Monitor.Equal reports the error
			return digest
		},
		capture: c.capture,
	}
}

// capture returns a server's state digest, and the index of the last entry applied to that state. It blocks while
// an entry is being applied.
func (c *Cluster) capture(server string) (state replica) {
	a := c.processes[server]
	if a == nil {
		return state
	}
	c.World.Node(server).Do(func() {
		a.Raft().Capture(func(index uint64) {
			if digest, tables, err := a.State(); err == nil {
				state = replica{index, digest, tables}
			}
		})
	})
	return state
}

// compare reports servers that have applied the same entries and have different states.
func (r *replicas) compare() {
	if r.suspended {
		return
	}
	var first, second string
	r.cluster.World.OutOfBand(func() { first, second = r.findMismatch() })
	if first != "" {
		r.suspended = true
		go r.confirm(first, second)
	}
}

// confirm reports a violation if the state machines of two servers are at the same index and differ. Raft's applied
// index, which findMismatch uses, is cheaper to read but not exact: it is ahead while an entry waits for the state
// machine, and behind when raft has restarted after a disk-full error.
func (r *replicas) confirm(first, second string) {
	a, b := r.capture(first), r.capture(second)
	if r.suspended = a.applied > 0 && a.applied == b.applied && a.digest != b.digest; r.suspended {
		r.differing = []string{first, second}
		invariant.EqualReplicas.Violate(r.cluster.World, "%s and %s differ at index %d: %s", first, second, a.applied,
			difference(a, "on "+first, b, "on "+second))
	}
}

// findMismatch compares servers that are due with others at the same raft applied index. It returns the first pair
// with different states, or "".
func (r *replicas) findMismatch() (first, second string) {
	now := r.cluster.World.Now()
	states := make([]replica, len(r.servers))
	newest := uint64(0)
	for i, name := range r.servers {
		states[i].applied = r.applied(name)
		newest = max(newest, states[i].applied)
	}
	digest := func(i int) string {
		if states[i].digest == "" {
			states[i].digest = r.digest(r.servers[i])
		}
		return states[i].digest
	}
	for i := range states {
		if states[i].applied == 0 || states[i].applied+catchUpLag <= newest {
			r.due[i], r.compared[i] = now, 0
			continue
		}
		if states[i].applied == r.compared[i] {
			continue
		}
		for j := 0; j < len(states) && r.due[i] <= now; j++ {
			if j == i || states[j].applied != states[i].applied {
				continue
			}
			if a, b := digest(i), digest(j); a != b && a != "" && b != "" {
				return r.servers[i], r.servers[j]
			}
			r.due[i] = r.nextRound(now)
			r.compared[i] = states[i].applied
		}
	}
	return "", ""
}

// nextRound returns when a server that is compared now is due again. All servers are due at the same times, so that each
// digest serves all comparisons of a round.
func (r *replicas) nextRound(now time.Duration) time.Duration {
	return now.Truncate(r.interval) + r.interval
}
