package check

import (
	"cmp"

	"tribune/impl/api"
)

// thresholds derives the status of a check from the results of its probe. A passing or warning result takes
// effect after toPass consecutive successes. The status becomes warning after toWarn consecutive failures,
// and critical after toFail. The first result takes effect at once.
type thresholds struct {
	toPass, toWarn, toFail int
	successes, failures    int // consecutive results; initially toPass and toFail, so that the first one applies
}

func newThresholds(d api.CheckDefinition) *thresholds {
	return &thresholds{
		toPass: d.SuccessBeforePassing, toWarn: cmp.Or(d.FailuresBeforeWarning, d.FailuresBeforeCritical),
		toFail:    d.FailuresBeforeCritical,
		successes: d.SuccessBeforePassing, failures: d.FailuresBeforeCritical,
	}
}

// add counts a result and returns the status to report, or "" if no threshold has been reached.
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
