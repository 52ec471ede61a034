package workload

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
	"tribune/sim/nemesis"
)

// passing are the effects that leave no trace in the membership or in the catalog once their fault has ended.
const passing = nemesis.DisturbsNetwork | nemesis.ReachesClients | nemesis.EndsProcess | nemesis.ShutsDown |
	nemesis.DelaysTimers | nemesis.SetsClock | nemesis.LosesUnsynced

// checkFalseFailures requires a fault that explains each false failure.
func checkFalseFailures(env *base.Env, failures []meter.FalseFailure) {
	s := env.Plan.Scenario
	if !verifiesFailures(s) {
		return
	}
	for _, failure := range failures {
		explains := func(f nemesis.FaultRecord) bool { return explainsFailure(s, f, failure) }
		if !slices.ContainsFunc(env.Cluster.Nemesis.Log(), explains) {
			invariant.NoFalseFailure.Violate(env.World, "the catalog marked %s as failed at %v, although it ran and could "+
				"reach the majority; no fault explains that", failure.Member, failure.At.Round(time.Millisecond))
		}
	}
}

// verifiesFailures reports whether, without faults, a node is marked as failed only if it does not respond to the
// leader, and the mark is committed at once.
func verifiesFailures(s spec.Scenario) bool {
	const promptDisk = 100 * time.Millisecond
	prompt := s.Network == spec.Network{Model: s.Network.Model} && s.Disk.Sync.Duration+s.Disk.Write.Duration <= promptDisk
	mayNotProbe := s.Config != nil || s.Upgrades()
	// Restores bring back old marks. Audits also stop agents without a fault.
	rewrites := s.Workload.Groups[spec.Restorers] > 0 || len(s.Workload.Audits) > 0
	return prompt && !mayNotProbe && !rewrites && !base.HasEncryptionOutages(s)
}

// explainsFailure reports whether a fault can have caused a false failure.
func explainsFailure(s spec.Scenario, f nemesis.FaultRecord, failure meter.FalseFailure) bool {
	// A leader's verdict may be committed only by its successor.
	electionTime := s.Latest(10 * time.Second * time.Duration(s.Agent.RaftMultiplier))
	onServer := slices.ContainsFunc(s.ServersOf(0), func(server string) bool { return slices.Contains(f.Nodes, server) })
	switch {
	case f.At > failure.At, f.Effects.Only(nemesis.SetsClock):
		return false
	case f.Effects.Any(^passing): // the node that the catalog lists may be another than the one that runs
		return true
	case !base.LastedUntil(f, failure.At-electionTime):
		return false
	case onServer, f.Effects.Any(nemesis.DisturbsNetwork): // the probe or the commit may have suffered
		return true
	}
	return f.Effects.Any(nemesis.DelaysTimers|nemesis.ShutsDown) && slices.Contains(f.Nodes, failure.Member)
}
