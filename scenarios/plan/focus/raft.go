package focus

import (
	"fmt"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/sim/nemesis"
)

func elections(s *storm) {
	s.nodes(pick(s, 3, 5), 0)
	s.kv(3, 10, 3)
	s.Network.Latency.Duration = s.between(ms, 30*ms) // so that candidates overlap
	s.Agent.RaftMultiplier = pick(s, 1, 1, 2)         // so that mixed servers time out differently
	s.Workload.Timeout.Duration = 1500 * ms
	s.play(2*second, crashVoters, voteOnFullDisk, cutOffWinner, restartRapidly, split, rejectLeader)
}

// crashVoters starts an election, and crashes servers in the middle of storing their terms and votes.
func crashVoters(s *storm) {
	step := pick(s, "term-write", "term-persisted", "vote-write", "vote-written", "vote-renamed", "vote-persisted")
	f := on(step, s.crash(here))
	f.Times = 3
	s.begin(f, s.between(20*ms, second))
	s.inject(s.crash(leader), 4*second)
}

// voteOnFullDisk holds two elections while a follower cannot store its vote.
func voteOnFullDisk(s *storm) {
	s.begin(s.fault("disk-full", follower), s.between(2*second, 4*second))
	s.wait(ms)
	s.begin(after(s.between(50*ms, 300*ms), on("elected", s.fault("kill", here))), 3*second)
	s.inject(s.fault("kill", leader), 3*second)
	s.wait(2 * second)
}

// cutOffWinner stops a new leader before its followers have heard much from it.
func cutOffWinner(s *storm) {
	f := pick(s, s.isolate(here), s.fault("pause", here))
	s.begin(on(pick(s, "candidate", "elected", "leader-ready"), f), 3*second)
	s.inject(s.crash(leader), second)
	s.wait(4 * second)
}

// restartRapidly restarts servers many times within one election.
func restartRapidly(s *storm) {
	s.begin(s.fault("kill", leader), 100*ms)
	for range 30 {
		s.wait(s.between(50*ms, 300*ms))
		s.begin(s.fault("kill", anyOne), 20*ms)
	}
}

func leases(s *storm) {
	s.nodes(3, 0)
	s.kv(6, 40, 1)
	s.mostlyReads(92)
	s.Workload.Timeout.Duration = 400 * ms
	s.clients(spec.Fuzzers, 4)
	if s.oneIn(4) { // while clocks run true, the lease alone keeps reads linearizable
		s.Workload.Reads = "default"
		s.Agent.LeaseReads = true
		s.play(3*second, pauseLeaderPastItsLease, pauseLeaderPastItsLease, isolateLeader, rejectLeader, rejectLeader)
		return
	}
	s.confirmedReads()
	s.play(3*second, deposeSlowLeader, deposeSlowLeader, deposePausedLeader)
}

// confirmedReads chooses reads that must not trust the lease: default ones, or consistent ones although the default ones do.
func (s *storm) confirmedReads() {
	if s.oneIn(3) {
		s.Workload.Reads = "default"
	} else {
		s.Agent.LeaseReads = true
	}
}

func pauseLeaderPastItsLease(s *storm) { s.inject(s.fault("pause", leader), 3*second) }

// rejectLeader makes a leader look dead. It may return before, during or after the early election.
func rejectLeader(s *storm) { s.inject(s.fault("reject", leader), s.between(600*ms, 2*second)) }

func slowMinorities(s *storm) {
	s.nodes(5, s.count(0, 1))
	s.kv(20, 50, 1) // so many that hardly any server has none
	s.mostlyReads(88)
	s.Workload.Timeout.Duration = 400 * ms
	s.clients(spec.Fuzzers, 3)
	s.confirmedReads()
	strandSlowMinorities(s)
}

// slowClock returns a fault that makes a leader's lease outlast the election of its successor.
func slowClock(target string) spec.Fault {
	return spec.Fault{Kind: "clock-drift", Target: target, Rate: 0.1}
}

func deposeSlowLeader(s *storm) {
	s.begin(slowClock(leader), 5*second)
	s.wait(100 * ms)
	s.inject(s.isolate(leader), 5*second)
}

// deposePausedLeader lets a leader wake up with old responses of its followers, and without contact.
func deposePausedLeader(s *storm) {
	s.begin(on("process-paused", slowClock(here)), 4*second)
	s.begin(after(400*ms, on("process-paused", s.isolate(here))), 4*second)
	s.wait(ms)
	s.inject(s.fault("pause", leader), 3*second)
	s.wait(second)
}

func newLeaders(s *storm) {
	s.nodes(3, 0)
	s.kv(8, 50, 2)
	s.mostlyReads(75)
	s.Workload.Timeout.Duration = second
	s.Disk.Sync.Duration = s.between(60*ms, 120*ms)
	s.clients(spec.Tenants, 3)
	s.Agent.ACLBootstrap = true
	s.play(3*second, crashLeader, crashLeader, loseUnsyncedCopies, loseUnsyncedCopies)
}

// loseUnsyncedCopies cuts the power just after the leader has stored an entry, and keeps the leader down.
func loseUnsyncedCopies(s *storm) {
	f := after(s.between(3*ms, 15*ms), s.atCommit(s.fault("power", here)))
	s.begin(f, 4*second)
	f.Target = all
	s.begin(f, 500*ms)
	s.wait(4 * second)
}

func power(s *storm) {
	s.nodes(3, 0)
	s.kv(4, 40, 4)
	s.Disk = spec.Disk{
		Sync:  spec.Duration{Duration: s.between(4*ms, 20*ms)},
		Write: spec.Duration{Duration: s.between(100*time.Microsecond, ms)},
	}
	s.smallLog(60)
	s.clients(spec.Fuzzers, 1)
	if s.oneIn(2) {
		s.bursts()
	}
	cut := func(s *storm) {
		s.inject(s.fault("power", pick(s, majority, all)), s.between(200*ms, 2*second))
		s.wait(second)
	}
	cutAt := func(steps ...string) episode {
		return func(s *storm) {
			s.inject(on(pick(s, steps...), s.fault("power", pick(s, here, all))), s.between(200*ms, 2*second))
			s.wait(second)
		}
	}
	s.play(2*second, cut, cut, isolateLeader, failBehindFollower, outpaceFollowers,
		cutAt("log-write", "log-written", "log-sync", "log-synced"),
		cutAt("snapshot-taken", "log-compacting"), cutAt("log-truncated", "segment-created", "segment-remove"))
}

// failBehindFollower slows the leader's disk, and cuts its power when a follower has stored an entry first. If a link of the
// leader is cut too, a majority may lack that entry.
func failBehindFollower(s *storm) {
	length := s.between(1500*ms, 2500*ms)
	s.begin(spec.Fault{Kind: "disk-slow", Target: leader, By: spec.Duration{Duration: s.between(50*ms, 300*ms)}}, length)
	if s.oneIn(2) {
		s.begin(spec.Fault{Kind: "partition", Target: leader, With: follower}, length)
	}
	cut := on("log-synced", s.fault("power", pick(s, leader, leader, all)))
	cut.Of = follower
	cut.Nth = s.count(1, 5)
	s.begin(cut, s.between(200*ms, 2*second))
	s.wait(length + second)
}

// outpaceFollowers slows all disks, but the leader's less than the others. So the leader stores further entries while the
// followers store one, and the monitor has the time to see what they lack.
func outpaceFollowers(s *storm) {
	length := s.between(4*second, 6*second)
	s.begin(spec.Fault{Kind: "disk-slow", Target: all, By: spec.Duration{Duration: s.between(120*ms, 220*ms)}}, length)
	s.wait(ms) // the later fault applies
	s.inject(spec.Fault{Kind: "disk-slow", Target: leader, By: spec.Duration{Duration: s.between(30*ms, 70*ms)}}, length)
}

func snapshots(s *storm) {
	s.nodes(3, 0)
	s.kv(4, 20, 16)
	s.Workload.Reads, s.Workload.Stick = "stale", true
	s.Workload.Timeout.Duration = second
	s.Network.Latency.Duration = s.between(ms, 15*ms)
	s.Network.Bandwidth = 10_000_000
	s.smallLog(20)
	s.clients(prefixWatchers, 3)
	s.clients(spec.Fuzzers, 1)
	s.play(4*second, crashWhileInstalling, crashWhileInstalling, pick(s, loseSnapshotResponse, stallFollower))
}

// fallBehind cuts off a follower until it needs a snapshot, and then arms a fault.
func (s *storm) fallBehind(f spec.Fault, d time.Duration) {
	s.inject(s.isolate(follower), snapshotTime)
	s.inject(f, d)
}

func crashWhileInstalling(s *storm) {
	step := pick(s, "snapshot-written", "snapshot-renamed", "snapshot-received", "snapshot-installed", "log-replaced")
	f := pick(s, on(step, s.crash(here)), after(s.between(ms, 10*ms), on("snapshot-sent", s.crash(pick(s, here, peer)))))
	s.fallBehind(f, s.between(200*ms, 2*second))
}

func loseSnapshotResponse(s *storm) {
	s.fallBehind(on("snapshot-sent", s.fault("gray", peer)), s.between(7*second, 10*second))
}

// stallFollower lets a snapshot from the leader overtake one that a follower is writing.
func stallFollower(s *storm) { s.inject(s.fault("disk-stall", follower), snapshotTime+second) }

func disks(s *storm) {
	s.nodes(3, 0)
	s.kv(4, 15, 8)
	s.bursts()
	s.Checks.Outage.Duration = 25 * second
	fill := func(s *storm) {
		s.inject(s.fault("disk-full", pick(s, leader, follower)), s.between(2*second, 6*second))
	}
	slow := func(s *storm) {
		s.inject(s.fault("disk-slow", pick(s, leader, majority)), s.between(2*second, 5*second))
	}
	fail := func(operation string) episode {
		return func(s *storm) { s.inject(diskError(pick(s, leader, follower), operation, "*.wal", 1), 500*ms) }
	}
	turnReadOnly := func(s *storm) {
		s.inject(s.fault(nemesis.DiskReadOnly, pick(s, leader, follower)), s.between(500*ms, 3*second))
	}
	if s.oneIn(2) {
		s.smallLog(60)
	}
	s.play(4*second, fill, slow, outpaceFollowers, fail(nemesis.DiskSync), pick(s, fail(nemesis.DiskWrite), turnReadOnly), failReads)
	s.wait(4 * second)
	s.inject(s.fault("disk-stall", leader), s.Checks.Outage.Duration+2*second)
}

func diskError(target, operation, file string, rate float64) spec.Fault {
	return spec.Fault{Kind: nemesis.DiskError, Target: target, Operation: operation, File: file, Rate: rate}
}

// failReads restarts a server while some of its reads fail, since a server reads its files mostly when it starts.
func failReads(s *storm) {
	server := pick(s, s.ServersOf(0)...)
	file := pick(s, "", "*.wal", "*.snap", "*.json", "committed")
	s.begin(diskError(server, nemesis.DiskRead, file, pick(s, 0.002, 0.02, 0.2, 1)), 3*second)
	s.inject(s.crash(server), s.between(100*ms, 500*ms))
	s.wait(second)
}

func bitRot(s *storm) {
	s.nodes(5, 0)
	s.kv(3, 20, 5)
	s.smallLog(150)
	s.wait(3 * second)
	// Two servers may lose their disks, since the other three are a majority.
	for _, file := range []string{"*.wal", pick(s, "*.wal", "*.snap", "*.json")} {
		s.inject(spec.Fault{Kind: "bit-rot", Target: anyOne, File: file, Size: s.count(5, 20)}, 6*second)
		s.wait(5 * second)
	}
}

func autopilot(s *storm) {
	s.nodes(5, 0)
	s.kv(1, 2, 1)
	s.wait(5 * second)
	s.inject(spec.Fault{Kind: faults.Leave, Target: pick(s, leader, follower)}, s.between(6*second, 8*second))
	s.wait(12 * second)
	// Autopilot removes two servers once both have been dead for 30 s. It must keep the third.
	pauses := []time.Duration{s.between(second, 8*second), 45 * second, 45 * second}
	for i, server := range s.r.Perm(5)[:len(pauses)] {
		s.begin(s.crash(fmt.Sprint("s", server+1)), untilTheEnd)
		s.wait(pauses[i])
	}
}
