package spec

import (
	"math"
	"time"
)

const (
	second = time.Second
	minute = time.Minute
)

// Defaults returns the scenario of a file that sets nothing, with an empty Name.
func Defaults() Scenario {
	s := Scenario{
		Topology: Topology{Servers: 5, Clients: 5},
		Workload: Workload{
			Rate:     50,
			Keys:     5,
			Reads:    "consistent",
			Via:      "servers",
			Mix:      map[string]int{"get": 50, "put": 30, "cas": 15, "delete": 5},
			Sessions: SessionsTTL,
		},
		Checks: Checks{
			Linearizable: Holds,
			Sequential:   Holds,
			Staleness:    Holds,
			Durable:      Holds,
			Leaks:        Holds,
			Transactions: Holds,
			Locks:        Holds,
			Invariants:   Holds,
			Recovery:     Holds,
			Exclusive:    Holds,
		},
		Seeds: 2,
	}
	s.Network.Model = "lan"
	s.Agent.RaftMultiplier = 1
	s.Workload.Timeout.Duration = 5 * second
	s.Workload.LockDelay.Duration = 15 * second
	s.Duration.Duration = minute
	s.Recovery.Leader.Duration = 30 * second
	s.Recovery.Write.Duration = 30 * second
	s.Recovery.Converge.Duration = 60 * second
	s.Recovery.Lock.Duration = 90 * second
	s.Recovery.Services.Duration = 90 * second
	s.Recovery.Events.Duration = 60 * second
	s.Recovery.Members.Duration = DefaultMembers(s.Topology)
	s.Checks.Lag.Duration = DefaultLag(s.Agent.RaftMultiplier)
	return s
}

// DefaultLag is the default of checks.lag: the leader lease (500 ms times the raft multiplier), during which a leader
// may report its data as current, plus 100 ms for clock error, and since X-Consul-LastContact has whole milliseconds.
func DefaultLag(multiplier int) time.Duration {
	return time.Duration(multiplier)*second/2 + second/10
}

// DefaultMembers is the default of recovery.members: the time for four of memberlist's full state syncs (push/pull).
// In a large pool, a few agents miss the gossip about a new member and learn of it only from such a sync.
func DefaultMembers(t Topology) time.Duration {
	const pushPullInterval, scaleThreshold = 30 * second, 32
	scale := max(0, math.Ceil(math.Log2(float64(t.Servers+t.Agents)/scaleThreshold)))
	if scale > 0 {
		scale++
	}
	return 4 * pushPullInterval * time.Duration(max(1, scale))
}
