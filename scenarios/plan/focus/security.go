package focus

import (
	"time"

	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
)

func aclRevocation(s *storm) {
	s.nodes(pick(s, 3, 5, 5), 1)
	s.kv(2*s.Topology.Servers, 25, 1)
	s.mostlyReads(85)
	s.Workload.Reads = "default"
	if s.oneIn(2) {
		s.Agent.LeaseReads = true
		s.Checks.Linearizable = spec.Either
	}
	s.Checks.Behind.Duration = 2 * second
	s.Disk.Sync.Duration = s.between(2*ms, 8*ms) // so that a write can follow a change of its token in one batch
	s.smallLog(100)
	s.clients(spec.Tenants, 3)
	s.clients(spec.Fuzzers, 2)
	s.wait(14 * second) // the checks of time apply until the first fault
	s.play(3*second, isolateLeader, cutOffMinorities, pick(s, isolateLeader, crashLeader))
}

func aclOutage(s *storm) {
	s.nodes(3, 2)
	s.kv(1, 2, 1)
	s.Workload.Timeout.Duration = 12 * second // longer than an agent tries to reach the servers
	s.Agent.ACLDownPolicy = pick(s, "deny", "deny", "extend-cache")
	s.clients(spec.Tenants, 2)
	s.clients(agentFuzzers, 2)
	s.clients(spec.Fuzzers, 1)
	s.calm()
	s.inject(s.fault("kill", all), s.between(14*second, 20*second))
	s.wait(calmAfter + 8*second)
}

const aclDisabledName = "acl-disabled"

func aclDisabled(s *storm) {
	s.nodes(pick(s, 1, 3), 2)
	s.kv(1, 2, 1)
	s.Agent.ACLDisabledAgent = true
	s.clients(spec.Tenants, 2)
	s.clients(registrars, 1)
	restart := func(s *storm) { s.inject(s.crash(s.AgentWithoutACLs()), s.between(second, 3*second)) }
	s.wait(8 * second)
	s.play(6*second, restart, loseAllServers)
}

// loseAllServers leaves the agent without acl.enabled alone for so long that gossip finds all servers dead, and its
// clients try again.
func loseAllServers(s *storm) {
	const (
		slowestProbe = 8 // intervals; each failed probe makes the next take one more
		nextRequests = 10 * second
	)
	members := s.Topology.Servers + s.Topology.Agents
	outage := machine.MaxSuspicion(members) + nextRequests
	for probe := 1; probe <= members; probe++ {
		outage += time.Duration(min(probe, slowestProbe)) * machine.ProbeInterval
	}
	s.inject(pick(s, s.fault("kill", all), s.isolate(s.AgentWithoutACLs())), outage)
}

func login(s *storm) {
	s.nodes(3, s.count(0, 1))
	s.kv(1, 2, 1)
	s.Disk.Sync.Duration = s.between(ms, 8*ms) // so that a login can follow the deletion of its method in the log
	s.Clocks.Skew.Duration = s.between(10*second, 10*minute)
	s.smallLog(100)
	s.clients(spec.Logins, 2)
	jump := func(s *storm) { s.jumpClock(leader, pick[time.Duration](s, -1, 1)*s.between(30*second, 10*minute)) }
	s.wait(8 * second)
	if s.oneIn(3) { // long enough for a withdrawn key to stop working, which a pause would delay
		s.play(3*second, jump, isolateLeader, crashLeader)
		s.wait(90*second - s.now)
	} else {
		s.play(3*second, jump, pick(s, isolateLeader, pauseLeader), pick(s, crashLeader, crashServers, restartServer, weakenLinks))
	}
}

func certificates(s *storm) {
	s.nodes(3, 2)
	s.kv(2, 4, 2)
	s.Workload.Via = "agents"
	s.Agent.Encryption = pick(s, spec.EncryptionRotating, spec.EncryptionExpiring)
	s.Clocks.Start = "2038-01-19T03:13:50Z" // 32-bit seconds overflow during the run
	cutAtKeyring := func(s *storm) {
		step := pick(s, "file-write-after", "file-sync-after", "file-rename-after")
		s.inject(onFile(step, "*.keyring*", s.fault("power", here)), second)
	}
	cutAll := func(s *storm) { s.inject(s.fault("power", all), second) }
	reconnectAfterJump := func(s *storm) {
		s.begin(s.fault("clock-jump", anyOne), 0)
		s.wait(second)
		s.begin(s.fault("reset", all), 0)
	}
	s.wait(3 * second)
	s.play(4*second, cutAtKeyring, cutAtKeyring, cutAll, reconnectAfterJump, crashAgent)
}

func rollout(s *storm) {
	s.nodes(3, 2)
	s.kv(2, 4, 2)
	s.Workload.Via = "agents"
	s.Agent.Encryption = spec.EncryptionRollout
	// The roll-out must stay available unless a fault interferes, so the faults leave most restarts alone.
	s.begin(spec.Fault{Kind: "loss", Rate: pick(s, 0.01, 0.05)}, untilTheEnd)
	f := onFile("file-write-after", "*.unconfirmed.tmp", s.fault("power", here))
	f.Nth = s.count(5, 12)
	s.begin(f, 500*ms)
	s.begin(onFile("file-sync-before", "*.keyring.tmp", s.fault("power", here)), 500*ms)
	s.wait(38 * second)
}
