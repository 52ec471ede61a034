package invariant

import "tribune/linearizability/property"

func upgrades() []property.Invariant { return []property.Invariant{NewFeatures} }

// NewFeatures is the invariant of scenarios with an earlier release.
var NewFeatures = property.Invariant{
	Name: "new features",
	Requirement: "an upgraded leader refuses a request that needs a new feature, and names the remedy, until all " +
		"servers have that feature; from then on the request works",
}
