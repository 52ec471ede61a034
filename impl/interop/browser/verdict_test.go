package browser

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The tests in this file check that the top of a page says what the terminal says.

// doubtful is a scenario that passes with two warnings. Its only fault ends at 9 s.
const doubtful = "impl/interop/browser/testdata/doubtful.yaml"

// wantOutcome checks the text and the style of the verdict in a report's header.
func (b *tab) wantOutcome(text, style string) {
	b.t.Helper()
	got := evaluate[string](b, `{ const pill = document.getElementById("outcome"); return pill.innerText + "; " + pill.className }`)
	if want := text + "; pill " + style; got != want {
		b.t.Errorf("outcome = %q, want %q", got, want)
	}
}

func TestWarningsOfAPassingRun(t *testing.T) {
	dir := t.TempDir()
	out := simctl(t, "run", "-report", dir, "-set", "workload.rate=12", doubtful)
	if !strings.Contains(out, "PASS: every check came out as expected, with 2 warnings") {
		t.Fatalf("simctl run printed\n%s\nwant a pass with 2 warnings", out)
	}
	b := open(t, filepath.Join(dir, "doubtful-1", "report.html"))
	b.wantOutcome("all as expected, with 2 warnings", "doubtful")
	b.wantText("#verdicts", "warning: fault 1 (kill) was never injected") // innerText lacks what is collapsed
	b.wantText("#verdicts", "detection undecided")
	b.wantText("#facts", "workload.rate=12")
	b.wantText("#facts", "faults ended at\n9.0 s")
}

func TestHeaderOfAMutantWithoutFaults(t *testing.T) {
	b := open(t, reportFromTest(t, "TestReportNamesItsMutant"))
	b.wantText("header", "deliberate bug blind-cas")
	if facts := b.text("#facts"); strings.Contains(facts, "faults ended") {
		t.Errorf("facts of a run without faults = %q, want no end of faults", facts)
	}
}

func TestFailedChecksLeadAComparison(t *testing.T) {
	dir := t.TempDir()
	out := simctl(t, "compare", "-seeds", "1..1", "-duration", "10s", "-set", "workload.reads=consistent,default",
		"-report", dir, "scenarios/canary.yaml")
	leads := regexp.MustCompile(`(?s)FAILED +reads=default: .*instead of reads=consistent:\s+reads=default FAILS linearizable in 1 of 1`)
	for name, text := range map[string]string{"terminal": out, "page": open(t, filepath.Join(dir, "index.html")).text("body")} {
		if !leads.MatchString(text) {
			t.Errorf("the %s has\n%.1000s\nwant a match of %s", name, text, leads)
		}
	}
}

func TestPagesOfGoTests(t *testing.T) {
	const sample = "../../../cmd/simctl/internal/gotest/testdata/sample"
	binary := filepath.Join(t.TempDir(), "simctl")
	if out, err := goCommand("build", "-o", binary, "tribune/cmd/simctl"); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	for _, tt := range []struct{ pkg, test, style, reason string }{
		{"./mixed", "TestInstalledZoneIsNotNeeded", "doubtful", "skipped"},
		{"./outside", "TestCommand", "bad", "not simulated"},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "page.html")
			cmd := exec.Command(binary, "test", "-seeds", "1", "-run", "^"+tt.test+"$", "-report", file, tt.pkg)
			cmd.Dir = sample
			out, err := cmd.CombinedOutput()
			if _, statErr := os.Stat(file); statErr != nil {
				t.Fatalf("simctl test -report wrote no page: %v (exit: %v)\n%s", statErr, err, out)
			}
			b := open(t, file)
			b.wantOutcome("nothing was checked, with 1 warning", tt.style)
			b.wantText("#verdicts", tt.reason)
		})
	}
}
