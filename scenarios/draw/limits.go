package draw

import (
	"maps"

	"tribune/scenarios/measure"
	"tribune/scenarios/spec"
)

// measurableLimits returns the limits of a generated scenario without those whose clients it did not get.
func measurableLimits(s spec.Scenario) spec.Limits {
	limits := maps.Clone(s.Limits)
	maps.DeleteFunc(limits, func(key, value string) bool {
		limit, err := measure.ParseLimit(key, value)
		return err == nil && !s.MayMeasure(limit.Name)
	})
	return limits
}
