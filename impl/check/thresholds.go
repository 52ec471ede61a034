package check

import (
	"cmp"

	"tribune/impl/api"
)

// thresholds derives the status of a check from the results of its probe. Passing and warning need
// enough successes in a row, critical enough failures. Fewer failures may be enough for a warning.
// The first result counts at once.
type thresholds struct {
	toPass, toWarn, toFail int // in a row
	successes, failures    int // in a row
}

func newThresholds(d api.CheckDefinition) *thresholds {
	return &thresholds{
		toPass: d.SuccessBeforePassing, toWarn: cmp.Or(d.FailuresBeforeWarning, d.FailuresBeforeCritical),
		toFail:    d.FailuresBeforeCritical,
		successes: d.SuccessBeforePassing, failures: d.FailuresBeforeCritical,
	}
}

// add counts a result and returns the new status of the check, "" if it is unchanged.
func (t *thresholds) add(status string) string {
	if status != api.HealthCritical {
		t.successes++
		t.failures = 0
		if t.successes >= t.toPass {
			return status
		}
		return ""
	}
	t.failures++
	t.successes = 0
	switch {
	case t.failures >= t.toFail:
		return api.HealthCritical
	case t.failures >= t.toWarn:
		return api.HealthWarning
	}
	return ""
}
