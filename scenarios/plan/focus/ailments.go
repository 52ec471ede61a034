package focus

import (
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// ailment returns a fault under which the leader goes on sending heartbeats, but serves badly or not at all.
func (s *storm) ailment() spec.Fault {
	by := func(d time.Duration) spec.Duration { return spec.Duration{Duration: d} }
	f := pick(s,
		spec.Fault{Kind: "disk-stall"},
		spec.Fault{Kind: "disk-slow", By: by(3 * second)},
		spec.Fault{Kind: "disk-slow", By: by(500 * ms)},
		spec.Fault{Kind: "reject", Port: "server", Connections: nemesis.Inbound},
		spec.Fault{Kind: "partition", Shape: "isolate", Port: "server", Connections: nemesis.Inbound, Protocol: "tcp"},
		spec.Fault{Kind: "gray", Size: 400},
		spec.Fault{Kind: "loss", Rate: 0.5},
		spec.Fault{Kind: "slow-link", By: by(second)},
		spec.Fault{Kind: "throttle", Bandwidth: 32_000},
		spec.Fault{Kind: "flap", By: by(3 * second), Period: by(4 * second)},
	)
	f.Target = leader
	return f
}

// sickenLeader gives the leader an ailment for long enough that the check progress demands a successor.
func sickenLeader(s *storm) {
	const timeouts, margin = 7, 7 * second // the check allows five, two more after a deposition, and 3 s
	timeout := time.Duration(s.Agent.RaftMultiplier) * second
	s.inject(s.ailment(), timeouts*timeout+margin)
}

func sickLeaders(s *storm) {
	s.nodes(3, s.count(0, 2))
	s.kv(3, 5, 3)
	s.Agent.RaftMultiplier = pick(s, 1, 1, 2, defaultMultiplier)
	s.Workload.Timeout.Duration = 12 * second // an impatient client could not tell a slow leader from a sick one
	if s.Topology.Agents > 0 {
		s.Workload.Via = pick(s, "servers", "agents")
	}
	if s.oneIn(3) {
		s.Workload.Reads = "stale"
	}
	s.clients(pick(s, keyWatchers, spec.Contenders, spec.BankClients), 2)
	s.wait(time.Duration(s.Agent.RaftMultiplier)*second + 5*second) // the check gives a new majority 10 s
	s.play(4*second, sickenLeader)
	if s.Agent.RaftMultiplier < defaultMultiplier {
		s.play(2*second, sickenLeader) // its followers wait twice as long
	}
}
