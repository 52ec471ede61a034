package format

import "tribune/scenarios/workload/tour"

// chores validates the chores of the scenario's tour. Like a fault, a chore need not fit a storm or a generated case, whose
// nodes may vary. The tour then leaves it out.
func (c *checker) chores() {
	const key = "recovery.chores"
	s := c.scenario
	if s.Recovery.Chores == nil {
		return
	}
	for _, name := range *s.Recovery.Chores {
		c.oneOf(key, name, tour.Chores())
		if c.err != nil || s.Storm || s.Allow.MissedFaults {
			continue
		}
		if lacking := tour.Lacks(*s, name); lacking != "" {
			c.fail(key, "%s: %s needs %s", key, name, lacking)
		}
	}
}
