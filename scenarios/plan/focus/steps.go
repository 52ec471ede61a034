package focus

import (
	"slices"
	"strings"

	"tribune/scenarios/spec"
)

// IsStepwise reports whether the storms of a focus are stepwise runs.
func IsStepwise(name string) bool { return strings.HasPrefix(name, "steps-") }

// steps makes the storm a stepwise run, with n steps of these kinds and of those that suit any feature.
func (s *storm) steps(n int, acls bool, kinds ...string) {
	general := []string{"routes", "ways", "watchers", "time", "clocks", "restarts", "restores", "rotations", "links"}
	s.Stepwise = spec.Stepwise{Generate: n, Kinds: slices.Concat(kinds, general), ACLs: acls}
	s.Agent.ACLKeyList = acls && s.oneIn(2)
	s.Topology.Agents, s.Workload = 1, spec.Defaults().Workload
	s.now = 2 * minute // the run ends with its last step; branches begin within this time
}

// oneServer returns a stepwise focus with one server, at which a step costs least.
func oneServer(n int, acls bool, kinds ...string) func(*storm) {
	return func(s *storm) {
		s.Topology.Servers = 1
		s.steps(n, acls, kinds...)
	}
}

func stepsInCluster(s *storm) {
	s.Topology.Servers = pick(s, 3, 3, 5)
	s.smallLog(100)
	s.steps(4500/s.Topology.Servers, s.oneIn(2), "api", "keys", "sessions", "catalog")
}

func stepsInDatacenters(s *storm) {
	s.datacenters(1, 1)
	s.steps(1200, s.oneIn(2), "api", "catalog")
}

func stepsWithReplica(s *storm) {
	s.datacenters(1, 1)
	s.steps(600, true, "acls")
}
