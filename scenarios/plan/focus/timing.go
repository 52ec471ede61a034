package focus

import "tribune/scenarios/spec"

// defaultMultiplier is the raft_multiplier of an agent that does not set it. Other focuses have a lower one, which
// makes elections cheap, but also shorter than the timeouts of gossip, sessions and forwarded requests.
const defaultMultiplier = 5

// defaultTiming plays the episodes of other focuses in slow motion.
func defaultTiming(s *storm) {
	s.nodes(3, 1)
	s.kv(4, 6, 2)
	s.Agent.RaftMultiplier = defaultMultiplier
	s.Workload.Via = pick(s, "servers", "agents")
	s.Workload.Timeout.Duration = pick(s, 5*second, 12*second) // shorter and longer than an agent waits for a leader
	s.smallLog(60)
	s.clients(pick(s, keyWatchers, prefixWatchers, registrars, spec.Contenders, spec.BankClients), 2)
	if s.Workload.Groups[spec.Contenders] > 0 {
		s.play(2*second, expelBehindFirewall)
	}
	s.play(2*second,
		pick(s, crashLeader, crashServers, restartServer),
		pick(s, isolateLeader, pauseLeader, split, deposeSlowLeader, rejectLeader),
		pick(s, crashVoters, cutOffWinner, weakenLinks))

	const factor = defaultMultiplier - 1 // the episodes have time to spare
	for i := range s.Faults {
		s.Faults[i].At.Duration *= factor
		s.Faults[i].For.Duration *= factor
	}
	s.now *= factor
}

// expelBehindFirewall destroys the session of the lock's holder. In slow motion, that is just after an early election.
func expelBehindFirewall(s *storm) {
	const duration = 1500 * ms
	s.begin(s.fault("reject", leader), duration)
	s.wait(s.between(200*ms, 400*ms))
	s.begin(spec.Fault{Kind: "expel"}, 0)
	s.wait(duration)
}
