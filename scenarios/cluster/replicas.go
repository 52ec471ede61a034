package cluster

import (
	"time"
)

// replicas compares the states of the servers of a raft group during the run. A comparison at its end misses every
// difference that a later write has replaced.
type replicas struct {
	cluster  *Cluster
	servers  []string
	interval time.Duration   // between two comparisons of a server; they cost as much as a snapshot
	due      []time.Duration // by server: the time of its next comparison
	differed bool            // a difference was reported; all later ones may follow from it

	applied func(server string) (index uint64, ok bool) // not ok: it does not run, or is paused
	digest  func(server string) string                  // "": unknown
}

// catchingUp is the number of entries by which a server must be behind to be compared as soon as it has caught up.
const catchingUp = 20

func newReplicas(c *Cluster, servers []string) *replicas {
	s := c.Plan.Scenario
	return &replicas{
		cluster: c, servers: servers, due: make([]time.Duration, len(servers)),
		interval: time.Second * time.Duration(1+s.Topology.Agents/10+s.Workload.Keys/100),
		applied: func(server string) (uint64, bool) {
			if a := c.agents[server]; a != nil && !c.World.Node(server).Paused() {
				return a.Server().Raft().Status().Applied, true
			}
			return 0, false
		},
		digest: func(server string) (digest string) {
			digest, _ = c.agents[server].Server().StateDigest() // Monitor.Equal reports the error
			return digest
		},
	}
}

// replica is the state of a server at one moment.
type replica struct {
	applied uint64 // 0: it has no state, or cannot be asked
	digest  string // "": not computed yet
}

// difference is a pair of servers with different states at one index.
type difference struct {
	one, other int // servers
	states     [2]replica
}

// compare reports servers that have applied the same entries and have different states.
func (r *replicas) compare() {
	if r.differed {
		return
	}
	var d difference
	found := false
	r.cluster.World.Aside(func() { d, found = r.find() })
	if !found {
		return
	}
	// Raft counts an entry as applied when it hands it to the state machine, which may not have had its turn yet.
	time.Sleep(time.Microsecond)
	if r.differed = d.states == [2]replica{r.read(d.one), r.read(d.other)}; r.differed {
		r.cluster.World.Violate("equal replicas", "%s and %s have both applied entries up to %d, and their states differ",
			r.servers[d.one], r.servers[d.other], d.states[0].applied)
	}
}

// find compares each server that is due with another one that has applied the same entries.
func (r *replicas) find() (d difference, found bool) {
	now := r.cluster.World.Now()
	states := make([]replica, len(r.servers))
	newest := uint64(0)
	for i, name := range r.servers {
		states[i].applied, _ = r.applied(name)
		newest = max(newest, states[i].applied)
	}
	digest := func(i int) string {
		if states[i].digest == "" {
			states[i].digest = r.digest(r.servers[i])
		}
		return states[i].digest
	}
	for i := range states {
		if states[i].applied == 0 || states[i].applied+catchingUp <= newest {
			r.due[i] = now
			continue
		}
		for j := 0; j < len(states) && r.due[i] <= now; j++ {
			if j == i || states[j].applied != states[i].applied {
				continue
			}
			if a, b := digest(i), digest(j); a != b && a != "" && b != "" {
				return difference{i, j, [2]replica{states[i], states[j]}}, true
			}
			r.due[i] = now + r.interval
		}
	}
	return d, false
}

// read returns the present state of a server.
func (r *replicas) read(server int) (state replica) {
	if index, ok := r.applied(r.servers[server]); ok {
		state = replica{index, r.digest(r.servers[server])}
	}
	return state
}
