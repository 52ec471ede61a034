package format

import (
	"maps"
	"slices"

	"tribune/scenarios/measure"
	"tribune/scenarios/spec"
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
		case !s.Storm && !mayMeasure(s, limit.Name):
			c.fail(path, "limits: %s is not measured in this scenario: it needs %s", limit.Name, limit.Needs)
		case limit.Zone != "" && len(s.Zones()) == 0:
			c.fail(path, "limits: %s needs topology.zones", limit.Key())
		case limit.Zone != "":
			c.oneOf(path, limit.Zone, s.ZoneNames())
		}
	}
}

// mayMeasure reports false if the scenario lacks the clients that a measure needs. The rest shows only in a run.
func mayMeasure(s *spec.Scenario, name measure.Name) bool {
	switch name {
	case measure.DNSDead, measure.DNSMissing:
		return s.Topology.Agents > 0
	case measure.SessionsLost:
		return s.IsSite() || s.Workload.Groups[spec.Contenders] > 0
	case measure.EventSpread, measure.EventsMissed:
		return s.Workload.Groups[spec.EventSenders] > 0
	}
	return true
}
