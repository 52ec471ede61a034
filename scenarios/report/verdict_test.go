package report_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tribune/page"
	"tribune/scenarios/report"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
)

// readReport returns the data of a report's page, and its text.
func readReport(t *testing.T, dir string) (page.Data, string) {
	t.Helper()
	document, err := os.ReadFile(filepath.Join(dir, report.PageFile))
	if err != nil {
		t.Fatal(err)
	}
	data, err := page.Parse(document)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, report.TextFile))
	if err != nil {
		t.Fatal(err)
	}
	return data, string(text)
}

func TestPageHasWhatQualifiesTheVerdict(t *testing.T) {
	r, events := tinyRun()
	r.Result.Exercised.Add(exercise.Warning, false, "no put succeeded")
	r.Result.Exercised.Add(exercise.Warning, true, "no cas succeeded")
	r.Result.Deadlocks = []string{"s1 waits for a lock"}
	d := build(t, r, events)
	if want := report.Summarize(r, "", nil).Warnings; len(want) != 1 || !slices.Equal(d.Warnings, want) {
		t.Errorf("Build().Warnings = %q, want the one of the summary, %q", d.Warnings, want)
	}
	if want := []string{"note: no cas succeeded", "stuck: s1 waits for a lock"}; !slices.Equal(d.Remarks, want) {
		t.Errorf("Build().Remarks = %q, want %q", d.Remarks, want)
	}
}

// The tests of impl/interop/browser open this report.
func TestReportNamesItsMutant(t *testing.T) {
	r, events := tinyRun()
	r.Mutant = "blind-cas"
	r.Result.Faults = nil
	d, text := readReport(t, writeReport(t, r, encodeTrace(t, events).Bytes()))
	if d.Run.Mutant != r.Mutant || !strings.Contains(text, "deliberate bug blind-cas") {
		t.Errorf("the page has the mutant %q, and the text is\n%s\nwant blind-cas in both", d.Run.Mutant, text)
	}
}

func TestAmend(t *testing.T) {
	for check, wantVerdicts := range map[string]int{"exercised": 1, "repeated": 2} {
		r, events := tinyRun()
		r.Result.Verdicts = []verdict.Verdict{{Check: "exercised", Expected: "holds", Got: "holds", OK: true}}
		dir := writeReport(t, r, encodeTrace(t, events).Bytes())
		s := report.Summarize(r, dir, nil)
		s.OK = false
		s.Verdicts = []page.Verdict{{Check: check, Text: "other runs show it"}}
		for range 2 { // the second call must find nothing to add
			if err := report.Amend(s); err != nil {
				t.Fatal(err)
			}
		}
		d, text := readReport(t, dir)
		if last := d.Verdicts[len(d.Verdicts)-1]; d.Run.OK || len(d.Verdicts) != wantVerdicts || last.Check != check || last.OK {
			t.Errorf("after Amend() the page has OK = %t and %+v, want false and %d verdicts that end with a failed %s",
				d.Run.OK, d.Verdicts, wantVerdicts, check)
		}
		if want := "FAILED after the run: " + check; !strings.HasPrefix(text, want) || strings.Count(text, want) != 1 {
			t.Errorf("after Amend() the text is\n%.200s\nwant it to begin with a single %q", text, want)
		}
	}
}
