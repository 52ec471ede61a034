package format

import (
	"maps"
	"slices"

	"tribune/scenarios/spec/measure"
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

// limitsOfMembers requires that a limit names its datacenter if it could be taken for one on all datacenters. It applies only
// to files, since package draw adds datacenters before it qualifies the limits.
func (c *checker) limitsOfMembers() {
	s := c.scenario
	mayHaveSeveral := len(s.Datacenters) > 1 || slices.ContainsFunc(s.Explore.Datacenters, func(n int) bool { return n > 1 })
	if !mayHaveSeveral {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(s.Limits)) {
		limit, err := measure.ParseLimit(key, s.Limits[key])
		if err == nil && limit.OfMembers && limit.Datacenter == "" {
			c.fail("limits."+key, "limits: %s is measured only among the members of %s, not in other datacenters or between them; "+
				"to bound that, write %q; remote_outage covers the requests to others",
				limit.Name, measure.FirstDatacenter, limit.Name.In(measure.FirstDatacenter))
		}
	}
}
