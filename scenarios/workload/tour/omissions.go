package tour

import (
	"strings"

	"tribune/scenarios/spec"
	"tribune/sim/casefile"
	"tribune/sim/nemesis"
)

// A tour that passes must not seem to have checked more than it has. So whatever it leaves out goes to Run.Omit, which makes
// it a warning. Only a feature that the cluster lacks, such as ACLs, needs no word.

// obstacle returns why not all agents must serve as the tour expects, or "". The text completes "since".
func (t *Tour) obstacle() string {
	c := t.cluster
	// Restorers ask for grace periods. In one, a restored node keeps its ID from the agent that now has it under another name.
	mayBeInGrace := c.Plan.Scenario.Workload.Groups[spec.Restorers] > 0
	switch {
	case !c.AllUpgraded(t.members()): // an earlier release has faults that were fixed since
		return "an agent ends on an earlier release"
	case mayBeInGrace && c.Affected(nemesis.ChangesName, 0, t.members()...):
		return "a machine was renamed, which the grace period of a restore may keep out of the catalog"
	}
	return ""
}

// omitForLackOfToken records what a tour cannot do in a cluster whose ACLs no client has bootstrapped.
func (t *Tour) omitForLackOfToken() {
	if t.cluster.Plan.Scenario.HasACLs() && !managesACLs(t) {
		t.run.Omit("tokens, permissions, logins and snapshots in the tour, which has no management token")
	}
}

// omitChores records the chores that cannot begin, since a voter has failed to lead.
func (t *Tour) omitChores(names []string) {
	if len(names) == 0 {
		return
	}
	t.excused = append(t.excused, names...)
	t.run.Omit("the chores %s, since recovery.each_leads has failed", strings.Join(names, ", "))
}

// mayExcuse reports whether the agents have a user's own settings or tokens, which may rule out any feature. The first lap
// is then the only evidence of what they allow.
func (t *Tour) mayExcuse() bool {
	s := t.cluster.Plan.Scenario
	return hasOwnConfig(s) || hasOwnSteps(s)
}

// hasOwnConfig reports whether the section config has any setting. An empty one only asks for the agent's defaults.
func hasOwnConfig(s spec.Scenario) bool {
	isEmpty := func(settings casefile.JSON) bool { return settings == "" || settings == "{}" }
	return s.Config != nil && !(isEmpty(s.Config.Servers) && isEmpty(s.Config.Agents))
}

// hasOwnSteps reports whether a scenario has steps beyond what the reference models describe. Generated steps rule out no
// feature, and neither do those that shrinking has written down, which come with the models.
func hasOwnSteps(s spec.Scenario) bool { return len(s.Steps) > 0 && !s.Stepwise.Models }

// perhapsSettings says why a failure is excused.
const perhapsSettings = "which failed, either for a bug or for the agents' settings"

// excuse records the failure of a stop or a chore as an omission.
func (t *Tour) excuse(kind, name string, err error) {
	t.excused = append(t.excused, name)
	t.run.Omit("the tour's %s %q, %s: %v", kind, name, perhapsSettings, err)
}
