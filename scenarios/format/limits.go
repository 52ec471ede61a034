package format

import (
	"maps"
	"slices"

	"tribune/scenarios/measure"
)

// limits validates the keys and values of the limits.
func (c *checker) limits() {
	s := c.scenario
	for _, key := range slices.Sorted(maps.Keys(s.Limits)) {
		path := "limits." + key
		limit, err := measure.ParseLimit(key, s.Limits[key])
		switch {
		case err != nil:
			c.fail(path, "limits: %v", err)
		case limit.Zone != "" && len(s.Zones()) == 0:
			c.fail(path, "limits: %s needs topology.zones", limit.Key())
		case limit.Zone != "":
			c.oneOf(path, limit.Zone, s.ZoneNames())
		}
	}
}
