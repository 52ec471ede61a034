package format

import "tribune/scenarios/internal/tour"

// chores validates the chores of the scenario's tour. A storm may name any, and leaves out those that its seed rules out.
func (c *checker) chores() {
	const key = "recovery.chores"
	s := c.scenario
	if s.Recovery.Chores == nil {
		return
	}
	for _, name := range *s.Recovery.Chores {
		c.oneOf(key, name, tour.Chores())
		if c.err != nil || s.Storm {
			continue
		}
		if lacking := tour.Lacks(*s, name); lacking != "" {
			c.fail(key, "%s: %s needs %s", key, name, lacking)
		}
	}
}
