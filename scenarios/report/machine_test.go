package report_test

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"strings"
	"testing"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/report"
	"tribune/scenarios/spec"
)

// summaries returns two runs: one with failed checks, and one without a result.
func summaries() []report.Summary {
	r, _ := tinyRun()
	broken := report.Run{File: "scenarios/other.yaml", Plan: draw.Plan(spec.Scenario{Name: "other"}, 1<<63)}
	return []report.Summary{
		report.Summarize(r, "runs/tiny-7", nil),
		report.Summarize(broken, "", errors.New("a panic <&>")),
	}
}

func TestVerdictsAsJSON(t *testing.T) {
	var b bytes.Buffer
	if err := report.WriteJSON(&b, summaries()); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(b.String()), "\n")
	if len(lines) != 2 {
		t.Fatalf("WriteJSON() wrote %d lines, want 2", len(lines))
	}
	var got report.Summary
	if err := json.Unmarshal([]byte(lines[0]), &got); err != nil {
		t.Fatal(err)
	}
	if got.OK || got.Seed != 7 || len(got.Verdicts) != 4 || len(got.Verdicts[0].Findings) != 1 ||
		got.Replay != "simctl run -seed 7 scenarios/tiny.yaml" {
		t.Errorf("first JSON line = %+v, want failed seed 7 with 4 verdicts, a finding and the replay command", got)
	}
	if !strings.Contains(lines[1], `"seed":"9223372036854775808"`) || !strings.Contains(lines[1], `"ok":false`) {
		t.Errorf("second JSON line = %s, want a failure with the seed as a string", lines[1])
	}
}

func TestVerdictsAsJUnit(t *testing.T) {
	runs := summaries()
	var b bytes.Buffer
	if err := report.WriteJUnit(&b, runs); err != nil {
		t.Fatal(err)
	}
	var suites struct {
		Tests    int `xml:"tests,attr"`
		Failures int `xml:"failures,attr"`
		Errors   int `xml:"errors,attr"`
		Suites   []struct {
			Name  string `xml:"name,attr"`
			Tests int    `xml:"tests,attr"`
			Cases []struct {
				Name    string  `xml:"name,attr"`
				Failure *string `xml:"failure"`
				Error   *string `xml:"error"`
			} `xml:"testcase"`
		} `xml:"testsuite"`
	}
	if err := xml.Unmarshal(b.Bytes(), &suites); err != nil {
		t.Fatal(err)
	}
	if suites.Tests != 5 || suites.Failures != 3 || suites.Errors != 1 || len(suites.Suites) != 2 ||
		suites.Suites[0].Tests != 4 {
		t.Errorf("WriteJUnit() wrote %+v, want 2 suites with 4 + 1 tests, 3 failures and 1 error", suites)
	}
	first := suites.Suites[0].Cases[0]
	if first.Name != "linearizable, seed 7" || first.Failure == nil ||
		!strings.Contains(*first.Failure, "was overwritten by") ||
		!strings.Contains(*first.Failure, "simctl run -seed 7 scenarios/tiny.yaml") {
		t.Errorf("first test case = %+v, want a linearizability failure with its explanation and replay command", first)
	}
	if last := suites.Suites[0].Cases[3]; last.Failure != nil {
		t.Errorf("test case of an expected violation = %+v, want no failure", last)
	}
	if other := suites.Suites[1].Cases[0]; other.Error == nil || !strings.Contains(*other.Error, "a panic <&>") {
		t.Errorf("test case of the crashed run = %+v, want the panic as its error", other)
	}

	// The failed checks are included even if the report could not be written.
	runs[0].Unreported = "no space"
	b.Reset()
	suites.Suites = nil
	if err := errors.Join(report.WriteJUnit(&b, runs), xml.Unmarshal(b.Bytes(), &suites)); err != nil {
		t.Fatal(err)
	}
	if first := suites.Suites[0].Cases[0]; suites.Failures != 3 || suites.Errors != 2 || first.Error == nil ||
		!strings.Contains(*first.Error, "no space") {
		t.Errorf("WriteJUnit() wrote %+v, want 3 failures and 2 errors, the first about the full disk", suites)
	}
}
