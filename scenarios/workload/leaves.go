package workload

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
	"tribune/sim/nemesis"
)

// checkLeaves requires that the catalog follows the leaves and returns of client agents, for as long as nothing else has happened.
func checkLeaves(env *base.Env, lateRemovals, evictions []meter.Lapse) {
	s := env.Plan.Scenario
	movesNodes := s.Workload.Groups[spec.Renamers] > 0
	if !base.HasTimingGuarantees(s) || !verifiesFailures(s) || movesNodes {
		return
	}
	log := env.Cluster.Nemesis.Log()
	for _, lapse := range lateRemovals {
		if onlyAgentsLeft(s, log, lapse.At) {
			invariant.RemovalAfterLeave.Violate(env.World, "the catalog listed %s as alive at %v, %v after it had left and exited",
				lapse.Member, lapse.At.Round(time.Millisecond), meter.RemovalTime)
		}
	}
	if !joinsReachLeader(s) {
		return
	}
	for _, lapse := range evictions {
		if onlyAgentsLeft(s, log, lapse.At) {
			invariant.ReturnAfterLeave.Violate(env.World, "the catalog lost %s at %v, although it had returned from its leave "+
				"and registered again", lapse.Member, lapse.At.Round(time.Millisecond))
		}
	}
}

// joinsReachLeader reports whether the leader has merged an agent's join by the time that it is complete. Otherwise the
// leader may still list the agent as left, and remove it. A program may find other addresses than the servers'.
func joinsReachLeader(s spec.Scenario) bool {
	return !s.Agent.Discovery && s.Lateness.Duration == 0
}

// onlyAgentsLeft reports whether all faults that began until a time are leaves of client agents.
func onlyAgentsLeft(s spec.Scenario, log []nemesis.FaultRecord, until time.Duration) bool {
	agents := s.AgentNames()
	isOtherNode := func(node string) bool { return !slices.Contains(agents, node) }
	for _, f := range log {
		if f.At > until {
			continue
		}
		isLeave := f.Kind == faults.Leave || f.Kind == "restart" && s.Agent.LeaveOnTerminate
		if !isLeave || slices.ContainsFunc(f.Nodes, isOtherNode) {
			return false
		}
	}
	return true
}
