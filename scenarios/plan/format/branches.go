package format

import (
	"errors"
	"fmt"

	"tribune/sim/nemesis"
)

func (c *checker) branches(topology nemesis.Topology) {
	s := c.scenario
	if problem, ok := errors.AsType[*nemesis.Problem](nemesis.CheckBranches(s.Branches, s.Duration.Duration)); ok {
		c.fail(problem.Field, "%v", problem)
	}
	for i, b := range s.Branches {
		if s.Storm && len(b.Faults) > 0 {
			c.fail(fmt.Sprintf("branches[%d].faults", i), "faults: a storm generates its nodes, so its branches take no "+
				"faults; add them to the generated scenario instead (the settings in the report of a run)")
		}
		for j, f := range b.Faults {
			c.fault(topology, fmt.Sprintf("branches[%d].faults[%d]", i, j), f)
		}
	}
}
