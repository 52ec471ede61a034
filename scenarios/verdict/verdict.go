package verdict

import (
	"fmt"
	"strings"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/spec"
)

// Verdict is the outcome of one check.
type Verdict struct {
	Check, Expected, Got string
	OK                   bool
	Text                 string
	// Anomalies explain, in words, the contradictions in a history.
	Anomalies []linearizability.Anomaly `json:",omitempty"`
}

// verdict adds a verdict.
func (r *Result) verdict(check, expected, got, text string, anomalies ...linearizability.Anomaly) {
	if truncation := linearizability.DescribeTruncation(anomalies); truncation != "" {
		text += "; " + truncation
	}
	r.Verdicts = append(r.Verdicts, Verdict{check, expected, got, expected == got, text, anomalies})
}

// within adds a verdict that holds if got does not exceed limit.
func (r *Result) within(check string, got, limit time.Duration, text string) {
	verdict := spec.Holds
	if got > limit {
		verdict = spec.Violated
	}
	r.verdict(check, spec.Holds, verdict, text)
}

// problems adds a verdict that holds if there are no problems. Otherwise the first one replaces text, which
// would bury it.
func (r *Result) problems(check, expected, text string, problems []string) {
	got := spec.Holds
	if n := len(problems); n > 0 {
		got, text = spec.Violated, problems[0]
		if n > 1 {
			text += fmt.Sprintf("; and %d more", n-1)
		}
	}
	r.verdict(check, expected, got, text)
}

// object adds the verdict of the linearizability check of a concurrent object: the transactions or the lock.
func (r *Result) object(check, expected, text string, result linearizability.Result,
	anomalies []linearizability.Anomaly) {
	if len(result.Keys) > 0 {
		text += ", not linearizable: " + strings.Join(result.Keys, ", ")
	}
	if len(result.Relaxed) > 0 {
		text += " (refused acquisitions by live sessions not checked: the search took too long)"
		r.Weakened = append(r.Weakened, check)
	}
	r.verdict(check, expected, string(result.Verdict), text, anomalies...)
	if result.Verdict == linearizability.Violated && r.Picture == "" {
		r.Picture = result.Visualization()
	}
}
