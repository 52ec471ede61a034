package spec

import "slices"

// Upgrade gives a scenario a second, earlier release of the agent, on which the agents start.
type Upgrade struct {
	// From is a version, a commit, a tag, or a directory with a copy of the repository. "current" needs no second build:
	// both releases are then the same. Empty: there is no earlier release.
	From string `yaml:"from" example:"v0.1.0"`
	// Upgraded lists the agents and datacenters that start on the current release.
	Upgraded []string `yaml:"upgraded" takes:"word" example:"[s1, dc2]"`
	// Lacks lists the features that the earlier release does not have. Package earlier sets it.
	Lacks []string `yaml:"lacks" takes:"word" example:"[acls]"`
}

// The values of Upgrade.Lacks.
const (
	FeatureACLs        = "acls"
	FeatureDatacenters = "datacenters"
	FeatureEncryption  = "encryption"
	FeatureSnapshots   = "snapshots"
	FeatureUI          = "ui"
	FeatureWriteRules  = "write-rules"
)

// FocusUpgrade is the focus of storms with an earlier release.
const FocusUpgrade = "upgrade"

// Upgrades reports whether the scenario has an earlier release.
func (s Scenario) Upgrades() bool { return s.Upgrade.From != "" }

// Has reports whether the earlier release has a feature.
func (u Upgrade) Has(feature string) bool { return !slices.Contains(u.Lacks, feature) }

// StartsUpgraded reports whether the first process of an agent runs the current release.
func (s Scenario) StartsUpgraded(agent string) bool {
	return !s.Upgrades() || slices.Contains(s.Upgrade.Upgraded, agent) ||
		slices.Contains(s.Upgrade.Upgraded, DatacenterName(DatacenterOf(agent)))
}
