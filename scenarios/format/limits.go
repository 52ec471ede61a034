package format

import (
	"maps"
	"slices"

	"tribune/scenarios/measure"
)

// limits validates the limits, and refuses those on measures that no run of the scenario can have.
func (c *checker) limits() {
	s := c.scenario
	for _, key := range slices.Sorted(maps.Keys(s.Limits)) {
		path := "limits." + key
		limit, err := measure.ParseLimit(key, s.Limits[key])
		switch {
		case err != nil:
			c.fail(path, "limits: %v", err)
		case s.IsStepwise():
			c.fail(path, "limits: a stepwise run has no fault phase, and measures nothing")
		case !s.Storm && !s.MayMeasure(limit.Name):
			c.fail(path, "limits: %s is not measured in this scenario: it needs %s", limit.Name, limit.Needs)
		case limit.Zone != "" && len(s.Zones()) == 0:
			c.fail(path, "limits: %s needs topology.zones", limit.Key())
		case limit.Zone != "":
			c.oneOf(path, limit.Zone, s.ZoneNames())
		}
	}
}
