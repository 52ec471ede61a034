package format

import (
	"errors"
	"fmt"

	"tribune/sim/nemesis"
)

func (c *checker) branches(topology nemesis.Topology) {
	s := c.scenario
	if bad, ok := errors.AsType[*nemesis.Problem](nemesis.CheckBranches(s.Branches, s.Duration.Duration)); ok {
		c.fail(bad.Field, "%v", bad)
	}
	for i, b := range s.Branches {
		if s.Storm && len(b.Faults) > 0 {
			c.fail(fmt.Sprintf("branches[%d].faults", i), "faults: a storm generates its nodes, so its branches take no "+
				"faults; use the settings in the report of its run instead")
		}
		for j, f := range b.Faults {
			c.fault(topology, fmt.Sprintf("branches[%d].faults[%d]", i, j), f)
		}
	}
}
