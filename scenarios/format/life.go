package format

import (
	"fmt"
	"maps"
	"slices"

	"tribune/scenarios/faults"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// life checks that the checks of a scenario can follow what a fault does to its machines.
func (c *checker) life(topology nemesis.Topology, path string, f spec.Fault) {
	what := fmt.Sprintf("a fault of kind %q", f.Kind)
	foreign := faults.NeedsForeign(f)
	if foreign && c.scenario.Upgrades() {
		c.fail(path, "%s cannot be combined with upgrade: earlier releases do not tell clusters apart", what)
	}
	if foreign || topology.EffectsOf(f).Any(nemesis.ChangesMachine) {
		c.needsPlainCluster(path, what)
	}
}

// needsPlainCluster rejects the features that have their own model of the machines, or of all that is stored.
func (c *checker) needsPlainCluster(path, what string) {
	s := c.scenario
	conflict := func(key string, used bool) {
		if used {
			c.fail(path, "%s cannot be combined with %s, whose checks do not allow for it; use two scenarios", what, key)
		}
	}
	conflict("storm", s.Storm)
	conflict("datacenters", len(s.Datacenters) > 0)
	conflict("agent.encryption", s.Agent.Encryption != "")
	conflict("workload.audits", len(s.Workload.Audits) > 0)
	conflict("steps", s.IsStepwise())
	conflict("checks.bounds", s.Checks.Bounds != "")
	conflict("workload.sessions: health", s.Workload.Sessions == spec.SessionsHealth)
	plain := []string{spec.BankClients, spec.Contenders, "watchers", "prefix_watchers", "savers"}
	for _, group := range slices.Sorted(maps.Keys(s.Workload.Groups)) {
		conflict("workload."+spec.FileKey(group), s.Workload.Groups[group] > 0 && !slices.Contains(plain, group))
	}
	for _, group := range slices.Sorted(maps.Keys(s.Explore.Groups)) {
		conflict("explore."+spec.FileKey(group), mayGenerate(s, group) && !slices.Contains(plain, group))
	}
}
