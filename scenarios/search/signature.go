package search

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/runner"
	"tribune/scenarios/verdict"
)

// Signature describes a failure by strings that are equal for similar failures: the failed checks with the
// kinds of their anomalies, the violated invariants, and the recovery conditions that were not reached. The check
// "exercised" is omitted if an earlier check failed. The signature is empty for a run that ended as expected.
func Signature(r verdict.Result) []string {
	var parts []string
	for _, v := range r.Verdicts {
		switch {
		case v.OK:
		case v.Check == verdict.Exercised && len(parts) > 0:
			// Omitted: otherwise shrinking could accept a run that tests too little in place of one that shows the bug.
		case v.Check == "invariants" && len(r.Violations) > 0:
			for _, violation := range r.Violations {
				parts = append(parts, violation.Invariant)
			}
		case v.Check == "recovery" && len(r.Recovery.Missing()) > 0:
			parts = append(parts, recoveryParts(r.Recovery.Missing())...)
		case len(v.Anomalies) > 0:
			for _, a := range v.Anomalies {
				parts = append(parts, v.Check+": "+string(a.Kind))
			}
		default:
			parts = append(parts, v.Check+" "+v.Got)
		}
	}
	slices.Sort(parts)
	return slices.Compact(parts)
}

// recoveryParts returns the parts of a signature for recovery conditions that were not reached.
func recoveryParts(conditions []string) []string {
	var parts []string
	for _, condition := range conditions {
		parts = append(parts, "no "+condition)
	}
	return parts
}

// signatureOf is like Signature, but also treats a *runner.ExitError (the process exited without a result) as a
// failure. It returns any other error.
func signatureOf(r verdict.Result, err error) ([]string, error) {
	exitErr := (*runner.ExitError)(nil)
	switch {
	case err == nil:
		return Signature(r), nil
	case errors.As(err, &exitErr):
		return []string{"no result: " + regexp.MustCompile(`[0-9]+`).ReplaceAllString(exitErr.Cause(), "N")}, nil
	}
	return nil, err
}

// causeOf returns a sentence about the first failed check of a run, or about the end of its process. It is empty for
// a run that ended as expected.
func causeOf(r verdict.Result, err error) string {
	if exitErr, ok := errors.AsType[*runner.ExitError](err); ok {
		return exitErr.Cause()
	}
	for _, v := range r.Verdicts {
		switch {
		case v.OK:
		case len(v.Anomalies) > 0:
			return v.Anomalies[0].Text
		case v.Check == "invariants" && len(r.Violations) > 0:
			return fmt.Sprintf("at %v: %s", r.Violations[0].At.Round(time.Millisecond), r.Violations[0].Text)
		default:
			return v.Text
		}
	}
	return ""
}

// overlap reports whether two signatures have a part in common.
func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(part string) bool { return slices.Contains(b, part) })
}

// formatSignature returns a signature as text.
func formatSignature(signature []string) string { return strings.Join(signature, ", ") }
