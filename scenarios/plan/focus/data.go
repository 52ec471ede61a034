package focus

import "tribune/scenarios/spec"

func api(s *storm) {
	s.nodes(3, 1)
	s.kv(1, 2, 1)
	s.smallLog(60)
	s.clients(spec.Fuzzers, 3)
	s.clients(spec.Tenants, 1) // enables ACLs
	s.Agent.ACLKeyList = s.oneIn(2)
	s.calm()
	// Clock faults leave the cluster calm, so sessions have the time to expire.
	s.play(8*second,
		func(s *storm) { s.jumpClock(leader, s.between(3*second, 10*second)) },
		func(s *storm) { s.jumpClock(leader, -s.between(3*second, 10*second)) },
		func(s *storm) { s.inject(s.fault("clock-drift", leader), 10*second) })
	s.play(calmAfter+5*second, crashServers)
}

func watches(s *storm) {
	s.nodes(3, 0)
	s.kv(3, 12, s.count(12, 20))
	s.Workload.Mix = map[string]int{"get": 10, "put": 50, "cas": 10, "delete": 30}
	s.Workload.Twice = 0.5
	if s.oneIn(3) {
		s.Network.Model, s.Agent.RaftMultiplier = "wan", 2
	}
	s.smallLog(80)
	s.clients(keyWatchers, 8)
	s.clients(prefixWatchers, 4)
	s.clients(listers, 1)
	s.clients(spec.Fuzzers, 1)
	s.wait(10 * second)
	s.play(6*second, crashLeader, restartServer, pick(s, isolateLeader, weakenLinks))
}

func locks(s *storm) {
	s.nodes(3, 1)
	s.kv(1, 3, 2)
	s.smallLog(20)
	s.Clocks.Rates = []float64{0.95, 1.05}
	delay := s.between(18*second, 22*second)
	s.Workload.LockDelay.Duration = delay
	s.clients(spec.Contenders, 3)
	s.clients(keepers, 1)
	s.clients(programs, 4)
	restartInLockDelay := func(s *storm) {
		s.begin(spec.Fault{Kind: "expel"}, 0)
		s.wait(snapshotTime)
		s.begin(s.fault("kill", all), 100*ms)
		s.wait(delay - snapshotTime)
	}
	s.wait(4 * second) // until each job has a holder
	s.play(4*second, strandHolders)
	s.play(4*second, restartInLockDelay, crashLeader, isolateLeader)
	// The holder is away until its session has expired, but returns within the lock-delay, so the lock stays exclusive.
	s.inject(pick(s, s.fault("pause", holder), s.isolate(holder)), 24*second)
}

func staleReads(s *storm) {
	s.nodes(3, 2)
	s.kv(5, 20, 2)
	s.Workload.Reads = "stale"
	s.Workload.MaxStale.Duration = s.between(second, 2*second)
	s.smallLog(150)
	halves := func(s *storm) {
		s.inject(spec.Fault{Kind: "partition", Shape: "halves"}, s.between(10*second, 14*second))
	}
	cutOffAfterRestart := func(s *storm) {
		s.begin(after(s.between(200*ms, 600*ms), on("process-start", s.isolate(here))), 8*second)
		s.inject(s.crash(follower), 2*second)
		s.wait(8 * second)
	}
	s.play(3*second, halves, cutOffAfterRestart, pick(s, pauseLeader, weakenLinks))
}

func backups(s *storm) {
	s.nodes(3, 0)
	s.kv(2, 8, 4)
	s.smallLog(100)
	s.clients(savers, 2)
	s.clients(recoverers, 2)
	s.clients(spec.Fuzzers, 1)
	s.Checks.Reigns = spec.Holds // the check allows a change of leaders only if a fault names the leader
	lagging := pick(s, "s1", "s2", "s3")
	s.inject(s.isolate(lagging), s.between(16*second, 20*second))
	s.wait(8 * second)
	s.inject(s.crash(lagging), s.between(2*second, 6*second))
	s.wait(3 * second)
}

func restores(s *storm) {
	s.nodes(3, 0)
	s.kv(2, 10, 3)
	s.smallLog(40)
	s.clients(spec.Restorers, 2)
	s.clients(spec.Fuzzers, s.count(0, 1))
	interruptAt := func(line string) episode {
		return func(s *storm) {
			f := pick(s, s.crash(here), s.fault("disk-full", pick(s, here, anyOne)), s.isolate(here))
			s.inject(after(s.between(ms, 5*ms), onLine(line, f)), s.between(2*second, 5*second))
		}
	}
	s.wait(5 * second)
	s.play(5*second, interruptAt("restoring a snapshot"), interruptAt("committing the restore"),
		func(s *storm) { s.inject(onLine("restored a snapshot", s.fault("power", all)), 2*second) })
}
