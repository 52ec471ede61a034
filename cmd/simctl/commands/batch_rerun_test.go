package commands

import (
	"context"
	"errors"
	"strings"
	"testing"

	"tribune/page"
	"tribune/scenarios/report"
	"tribune/scenarios/runner"
)

// A failed run is repeated only to write its report, so it stays a failure whatever the outcome of the rerun.
func TestReconcileRerun(t *testing.T) {
	verdicts := []page.Verdict{{Check: "votes", OK: true}, {Check: "linearizable", Text: "x is lost"}}
	passed := []page.Verdict{{Check: "votes", OK: true}, {Check: "linearizable", OK: true}}
	first := report.Summary{File: "tiny.yaml", Seed: 7, Fingerprint: "aa", Verdicts: verdicts}
	rerunWith := func(change func(*report.Summary)) report.Summary {
		rerun := first
		rerun.Report = "runs/tiny-7"
		change(&rerun)
		return rerun
	}
	for _, c := range []struct {
		name        string
		rerun       report.Summary
		err         error
		wantOutput  string // a substring of the output; "": no output
		check, text string // expected in the last verdict, which must be a failure
	}{
		{"identical rerun", rerunWith(func(*report.Summary) {}), nil, "", "linearizable", "x is lost"},
		{"interrupted", report.Summary{Error: "signal: killed"}, context.Canceled,
			"FAILED linearizable: x is lost\n  it could not be rerun for its report: context canceled", "linearizable",
			"x is lost"},
		{"rerun could not start", report.Summary{Error: "no space"}, errors.New("no space"),
			"no space", "linearizable", "x is lost"},
		{"a full disk", rerunWith(func(s *report.Summary) { s.Report, s.Unreported = "", "no space" }),
			errors.New("no space"), "FAILED the report could not be written: no space", "linearizable", "x is lost"},
		{"a divergent run, which passed", rerunWith(func(s *report.Summary) {
			s.OK, s.Fingerprint, s.Verdicts = true, "bb", passed
		}), nil, "aa, which failed with linearizable: x is lost, became bb", "repeated",
			"simctl prove -mutant blind-cas -plain -seeds 7..7 tiny.yaml"},
		{"a divergent run, which crashed", rerunWith(func(s *report.Summary) {
			s.Fingerprint, s.Verdicts, s.Error = "", nil, "panic"
		}), &runner.ExitError{}, "FAILED repeated", "repeated", "prove"},
	} {
		keep, output := reconcileRerun(first, c.rerun, runOptions{mutant: "blind-cas", plain: true}, c.err)
		if (output == "") != (c.wantOutput == "") || !strings.Contains(output, c.wantOutput) {
			t.Errorf("%s: reconcileRerun() output = %q, want it to contain %q (\"\": no output)",
				c.name, output, c.wantOutput)
		}
		last := keep.Verdicts[len(keep.Verdicts)-1]
		if keep.OK || last.OK || last.Check != c.check || !strings.Contains(last.Text, c.text) {
			t.Errorf("%s: reconcileRerun() = %+v, want a failure of %s: %s", c.name, keep, c.check, c.text)
		}
		if keep.Report != c.rerun.Report {
			t.Errorf("%s: reconcileRerun().Report = %q, want %q", c.name, keep.Report, c.rerun.Report)
		}
	}
}
