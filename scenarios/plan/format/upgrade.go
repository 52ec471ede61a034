package format

import (
	"slices"

	"tribune/scenarios/plan/focus"
	"tribune/scenarios/spec"
)

// upgrade checks the section upgrade.
func (c *checker) upgrade() {
	s := c.scenario
	u := s.Upgrade
	stepwise := s.IsStepwise() || s.Storm && focus.IsStepwise(s.Focus)
	switch {
	case !s.Upgrades() && (len(u.Upgraded) > 0 || s.Storm && s.Focus == spec.FocusUpgrade):
		c.fail("upgrade", "an upgrade needs an earlier release, such as upgrade: {from: 0.7.0}")
	case !s.Upgrades():
		return
	case stepwise && len(u.Lacks) > 0:
		c.fail("upgrade", "upgrade: a stepwise run needs release 0.2.0 or later, but revision %q has no %s", u.From, u.Lacks[0])
	case s.Storm && (s.Focus != spec.FocusUpgrade && !stepwise || len(u.Upgraded) > 0):
		c.fail("upgrade", "upgrade: a storm with an earlier release needs the focus %s, as in the scenario upgrade, "+
			"or a stepwise one, and chooses upgrade.upgraded itself", spec.FocusUpgrade)
	}
	topology := s.FaultTopology()
	known := slices.Concat(topology.Servers, topology.Others)
	for dc := range s.Datacenters {
		known = append(known, spec.DatacenterName(dc))
		if dc > 0 {
			known = append(known, s.ServersOf(dc)...)
		}
	}
	for _, name := range u.Upgraded {
		c.oneOf("upgrade.upgraded", name, known)
	}
}
