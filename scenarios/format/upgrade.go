package format

import (
	"slices"

	"tribune/scenarios/internal/focus"
	"tribune/scenarios/spec"
)

// upgrade checks the section upgrade, and what the scenario needs of the earlier release.
func (c *checker) upgrade() {
	s := c.scenario
	u, groups := s.Upgrade, s.Workload.Groups
	stepwise := s.IsStepwise() || s.Storm && focus.IsStepwise(s.Focus)
	switch {
	case !s.Upgrades() && (len(u.Upgraded) > 0 || s.Storm && s.Focus == spec.FocusUpgrade):
		c.needsEarlierRelease("upgrade", "an upgrade")
	case !s.Upgrades():
		return
	case stepwise && len(u.Lacks) > 0:
		c.fail("upgrade", "upgrade: a stepwise run needs release 0.2.0 or later, but revision %q has no %s", u.From, u.Lacks[0])
	case s.Storm && (s.Focus != spec.FocusUpgrade && !stepwise || len(u.Upgraded) > 0):
		c.fail("upgrade", "upgrade: a storm with an earlier release needs the focus %s, as in the scenario upgrade, "+
			"or a stepwise one, and chooses upgrade.upgraded itself", spec.FocusUpgrade)
	case len(s.Workload.Audits) > 0:
		c.fail("workload.audits", "workload.audits: audits test only the current release, so they cannot be combined "+
			"with an earlier one")
	case groups["agent_fuzzers"] > 0:
		c.fail("workload.agent_fuzzers", "workload.agent_fuzzers: their models predict only the current release, so they "+
			"cannot be combined with an earlier one")
	case groups[spec.Logins] > 0:
		c.fail("workload.logins", "workload.logins: auth methods need the current release on all servers, so they "+
			"cannot be combined with an earlier one")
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
	for _, use := range []struct {
		key, feature string
		used         bool
	}{
		{"workload.tenants", spec.FeatureACLs, s.HasACLs()},
		{"datacenters", spec.FeatureDatacenters, len(s.Datacenters) > 0},
		{"agent.encryption", spec.FeatureEncryption, s.Agent.Encryption != ""},
		{"workload.savers", spec.FeatureSnapshots, groups["savers"] > 0},
		{"workload.restorers", spec.FeatureSnapshots, groups[spec.Restorers] > 0},
		{"workload.viewers", spec.FeatureUI, groups[spec.Viewers] > 0},
	} {
		if use.used && !u.Has(use.feature) {
			c.fail(use.key, "revision %q has no %s, which %s needs", u.From, use.feature, use.key)
		}
	}
}

func (c *checker) needsEarlierRelease(path, what string) {
	c.fail(path, "%s needs an earlier release, such as upgrade: {from: v0.1.0}", what)
}
