package focus

import (
	"fmt"

	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
)

// health has no fault but the death of a client agent, so that checks.bounds holds.
func health(s *storm) {
	s.nodes(3, 4)
	s.kv(1, 1, 1)
	s.clients(healthWatchers, 4)
	s.clients(spec.Viewers, 2)
	s.clients(spec.Contenders, 3)
	s.Workload.Sessions = spec.SessionsHealth
	s.Workload.LockDelay.Duration = 6 * second
	s.clients(agentFuzzers, 4)
	s.Checks.Bounds = spec.Holds
	s.wait(15 * second)
	s.inject(s.crash(agent), machine.SuspicionBound(s.Topology.Servers+s.Topology.Agents)+3*second)
}

func antiEntropy(s *storm) {
	s.nodes(pick(s, 1, 3), 2)
	s.kv(1, 2, 1)
	s.clients(registrars, 3)
	s.clients(agentFuzzers, 1)
	s.Recovery.Brief = false
	cutAtWrite := func(s *storm) {
		f := on(pick(s, "service-write", "service-written", "check-changed"), s.fault("power", here))
		s.inject(after(s.between(ms, 500*ms), f), 2*second)
	}
	stopAgent := func(s *storm) { s.inject(s.fault(pick(s, "restart", "pause"), agent), s.between(second, 8*second)) }
	// Changes that the agent could not send to the catalog are left to its next process.
	crashBeforeSync := func(s *storm) {
		name := pick(s, "a1", "a2")
		s.inject(s.isolate(name), s.between(6*second, 10*second))
		s.inject(s.crash(name), second)
	}
	s.play(3*second, cutAtWrite, crashAgent, stopAgent, crashBeforeSync, crashLeader)
	s.inject(s.fault("power", agent), second) // no later registration repairs what this one loses
}

// neighborhood restarts the agents while their neighbors misbehave. In between, the checks of time apply.
func neighborhood(s *storm) {
	s.nodes(pick(s, 1, 1, 3), 2)
	s.kv(1, 1, 1)
	s.clients(neighbors, 2)
	s.clients(spec.Tenants, 1) // enables ACLs
	s.calm()
	restartAgents := func() {
		for _, name := range []string{"a1", "a2"} {
			s.begin(s.fault(pick(s, "kill", "power", "restart"), name), s.between(second, 3*second))
		}
		s.wait(5 * second)
	}
	s.wait(s.between(20*second, 30*second))
	restartAgents()
	s.wait(calmAfter + s.between(15*second, 25*second))
	restartAgents()
}

func forwarding(s *storm) {
	s.nodes(3, 2)
	s.kv(4, 20, 2)
	s.Workload.Via = "agents"
	s.clients(spec.BankClients, 2)
	s.clients(programs, 2)
	s.clients(spec.Fuzzers, 1)
	loseResponses := func(s *storm) {
		for range 6 {
			s.begin(s.atCommit(s.fault("reset", pick(s, here, all))), 0)
			s.wait(second)
		}
	}
	s.play(2*second, loseResponses, crashLeader, pick(s, crashAgent, pauseLeader), weakenLinks)
}

// catalog mostly has one server, at which a request costs least: the rare cases of the catalog need many.
func catalog(s *storm) {
	servers := pick(s, 1, 1, 1, 3)
	s.nodes(servers, 2)
	s.kv(1, 1, 1)
	s.smallLog(200)
	s.clients(spec.Renamers, 4)
	s.clients(clerks, 12/servers)
	s.clients(savers, 1)
	s.clients(spec.Tenants, 1) // enables ACLs
	s.calm()
	s.wait(10 * second)
	s.inject(s.crash(agent), s.between(14*second, 18*second)) // frees its name
	s.play(4*second, crashLeader, restartServer)
}

func rejoin(s *storm) {
	s.nodes(3, 3)
	s.kv(1, 2, 1)
	s.Agent.JoinOnce = true
	s.Network.Loss = 0.01
	s.clients(eventSenders, 2)
	s.clients(registrars, 1)
	killEverything := func(s *storm) {
		for i := range s.Topology.Agents {
			s.begin(s.fault("kill", fmt.Sprint("a", i+1)), s.between(2*second, 6*second))
		}
		s.inject(s.fault("kill", all), s.between(3*second, 6*second))
	}
	// A server that has just started may be elected before gossip has told it of all members.
	electNewcomer := func(s *storm) {
		s.begin(s.isolate(agent), 10*second)
		s.inject(s.fault("restart", follower), 2*second)
		s.inject(s.fault("pause", leader), 6*second)
	}
	duplicate := func(s *storm) {
		f := s.fault("loss", "")
		f.Duplicate = 0.3
		s.inject(f, 6*second)
	}
	s.wait(8 * second)
	s.play(4*second, killEverything, electNewcomer, duplicate)
}

func leaves(s *storm) {
	s.nodes(3, 5)
	s.kv(1, 1, 1)
	s.clients(registrars, 2)
	s.wait(6 * second)
	leaveTogether(s) // first, since any other fault ends the invariants on leaves
	s.wait(3 * second)
	s.begin(spec.Fault{Kind: "loss", Rate: pick(s, 0.1, 0.2, 0.3)}, 24*second)
	for _, i := range s.r.Perm(s.Topology.Agents) {
		s.wait(s.between(second, 4*second))
		s.begin(spec.Fault{Kind: faults.Leave, Target: fmt.Sprint("a", i+1)}, s.between(second, 6*second))
	}
	s.wait(12 * second)
	s.Agent.Discovery = s.oneIn(2)
}

// leaveTogether makes all client agents, or all but one, leave in the same moment, and return in the same moment. They are away
// for long enough that one whose leave was lost is still in the catalog some seconds after its exit.
func leaveTogether(s *storm) {
	away := s.between(13*second, 15*second)
	for _, name := range s.AgentNames()[s.count(0, 1):] {
		s.begin(spec.Fault{Kind: faults.Leave, Target: name}, away)
	}
	s.wait(away)
}
