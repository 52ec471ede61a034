package focus

import (
	"slices"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/sim/nemesis"
)

// Upgrade returns the focus of storms with an earlier release. It is not in All, since it needs a second build.
func Upgrade() Focus {
	return Focus{spec.FocusUpgrade, "rolling upgrades and rollbacks in any order, complete or stopped half-way", upgrade}
}

func upgrade(s *storm) {
	if len(s.Upgrade.Lacks) == 0 && s.oneIn(4) { // the models do not describe older releases
		stepsInCluster(s)
		return
	}
	s.nodes(pick(s, 3, 3, 3, 5), s.count(0, 2))
	others := s.upgradedCluster()
	servers := s.upgradeOrder()
	ending := pick(s, "complete", "complete", "half-way", "rollback")
	if ending != "complete" {
		servers = servers[:s.count(1, len(servers)-1)]
	}
	// Snapshots pass between the releases if a server lags while the cluster is mixed.
	lagAfter := s.r.IntN(min(len(servers), s.Topology.Servers-1))
	for i, target := range servers {
		for len(others) > 0 && s.oneIn(2) {
			s.begin(spec.Fault{Kind: nemesis.Upgrade, Target: others[0]}, s.between(100*ms, second))
			others = others[1:]
		}
		s.changeRelease(nemesis.Upgrade, target)
		if i == lagAfter {
			s.play(2*second, pick(s, crashLeader, isolateLeader, func(*storm) {}))
			s.inject(pick(s, s.isolate, s.crash)(pick(s, faults.Old, faults.Old, faults.New)), snapshotTime)
			s.wait(3 * second)
		} else if s.oneIn(3) {
			s.play(2*second, pick(s, crashLeader, pauseLeader, crashServers, split, weakenLinks, sickenLeader))
		}
	}
	if ending == "rollback" {
		for range servers {
			s.changeRelease(nemesis.Downgrade, faults.New)
		}
		if s.Topology.Agents > 0 {
			s.changeRelease(nemesis.Downgrade, agent)
		}
	}
	s.Recovery.Brief = true
}

// upgradedCluster chooses features that the earlier release has, and clients. It returns the client agents and further
// datacenters that start on the earlier release, in random order.
func (s *storm) upgradedCluster() (others []string) {
	has := s.Upgrade.Has
	others = s.FaultTopology().Others
	if has(spec.FeatureDatacenters) && s.oneIn(4) {
		s.datacenters(3, pick(s, 1, 1, 3))
		if s.oneIn(2) {
			s.Upgrade.Upgraded = []string{"dc2"}
		} else {
			others = append(others, s.ServersOf(1)...)
		}
	}
	s.kv(2, 10, 2)
	s.smallLog(30)
	if has(spec.FeatureACLs) && s.oneIn(3) {
		s.clients(spec.Tenants, 1)
	}
	if has(spec.FeatureEncryption) && s.oneIn(4) {
		s.Agent.Encryption = spec.EncryptionRotating
	}
	if !s.oneIn(4) {
		s.clients(spec.Fuzzers, 1) // their writes reach the corner cases in which releases differ
	}
	groups := []string{spec.Contenders, spec.Contenders, spec.BankClients, keyWatchers, prefixWatchers}
	if has(spec.FeatureSnapshots) {
		groups = append(groups, savers)
	}
	if s.Topology.Agents > 0 {
		groups = append(groups, registrars, eventSenders)
		s.Workload.Via = pick(s, "servers", "agents")
	}
	s.clients(pick(s, groups...), 2)
	s.r.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return others
}

// upgradeOrder returns one target for each server: the leader comes first, last, or anywhere.
func (s *storm) upgradeOrder() []string {
	targets := slices.Repeat([]string{faults.Old}, s.Topology.Servers)
	switch s.r.IntN(3) {
	case 0:
		targets[0] = leader
	case 1:
		for i, j := range s.r.Perm(len(targets)) {
			targets[i] = s.ServersOf(0)[j]
		}
	}
	return targets
}

// changeRelease upgrades or downgrades a node. Sometimes its first process on that release crashes while it starts.
func (s *storm) changeRelease(kind, target string) {
	if s.oneIn(5) {
		s.begin(after(s.between(ms, 200*ms), on("process-start", s.crash(here))), 300*ms)
	}
	s.inject(spec.Fault{Kind: kind, Target: target}, s.between(100*ms, 2*second))
	s.wait(s.between(2*second, 4*second))
}
