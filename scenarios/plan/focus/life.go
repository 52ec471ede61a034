package focus

import (
	"fmt"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
)

// changingCluster sets the nodes and clients of a storm whose machines change, and waits until all have joined.
func (s *storm) changingCluster(agents int) {
	s.nodes(3, agents)
	s.kv(2, 3, 2)
	s.Workload.Sentinels = true
	s.Workload.Via = pick(s, "servers", "servers", "agents")
	if s.oneIn(2) {
		s.smallLog(60)
	}
	s.wait(5 * second)
}

// shuffledServers returns the names of the servers in random order.
func (s *storm) shuffledServers() (names []string) {
	for _, i := range s.r.Perm(s.Topology.Servers) {
		names = append(names, fmt.Sprint("s", i+1))
	}
	return names
}

func addresses(s *storm) {
	s.changingCluster(1)
	// The same failure stops a minority for longer, so that the others have no vote to spare.
	moveMajority := func(s *storm) {
		servers := s.shuffledServers()
		down := s.between(100*ms, 3*second)
		s.begin(spec.Fault{Kind: "swap-addresses", Target: servers[0], With: servers[1]}, down)
		const watched = 45 * second // longer than the majority may be without a leader
		for _, server := range servers[len(servers)/2+1:] {
			s.begin(s.crash(server), down+watched)
		}
		s.wait(down + watched)
	}
	move := func(s *storm) {
		s.inject(spec.Fault{Kind: "readdress", Target: pick(s, leader, majority, all, agent)}, s.between(100*ms, 5*second))
		s.wait(10 * second)
	}
	meetForeign := func(s *storm) {
		for range 2 { // raft itself rejects a leader whose term is lower than the foreign server's
			s.inject(s.crash(leader), 100*ms)
			s.wait(4 * second)
		}
		s.inject(spec.Fault{Kind: faults.ForeignJoin, Target: pick(s, anyOne, agent)}, 2*second)
		s.inject(spec.Fault{Kind: faults.ForeignAddress, Target: pick(s, leader, follower)}, s.between(8*second, 14*second))
	}
	lendMachine := func(s *storm) {
		s.inject(spec.Fault{Kind: faults.ForeignMachine, Target: pick(s, follower, agent)}, s.between(45*second, 50*second))
	}
	s.play(8*second, moveMajority, move, meetForeign, lendMachine)
}

// rejoinTime is the time within which a server that has lost its identity is a voter again. Storms destroy the next disk
// only then, so that a majority always has the data.
const rejoinTime = 25 * second

func machines(s *storm) {
	s.changingCluster(2)
	change := func(kind string, low, high time.Duration) episode {
		return func(s *storm) {
			s.inject(spec.Fault{Kind: kind, Target: pick(s, leader, follower, agent)}, s.between(low, high))
			s.wait(rejoinTime)
		}
	}
	clone := func(s *storm) {
		target := pick(s, anyOne, agent)
		s.inject(spec.Fault{Kind: "clone", Target: target, With: target}, s.between(3*second, 12*second))
		s.wait(rejoinTime)
	}
	exhaust := func(s *storm) {
		s.inject(s.fault("no-descriptors", pick(s, leader, majority, agent)), s.between(2*second, 8*second))
	}
	s.play(4*second, returnAlone, exhaust,
		pick(s, change("wipe", 100*ms, 10*second), change(faults.Replace, second, 15*second), clone),
		pick(s, change("rename", 100*ms, 10*second), change(faults.SwitchRole, 5*second, 20*second)))
}

// returnAlone stops all servers. One returns long before the others, and has only its disk to answer from.
func returnAlone(s *storm) {
	servers := s.shuffledServers()
	first := s.between(second, 8*second)
	rest := first + s.between(11*second, 14*second)
	s.begin(s.crash(servers[0]), first)
	for _, server := range servers[1:] {
		s.begin(s.crash(server), rest)
	}
	s.wait(rest + 4*second)
}
