package report_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"tribune/page"
	"tribune/scenarios/report"
	"tribune/scenarios/verdict"
	"tribune/sim/trace"
)

func TestReportOfAFailedTour(t *testing.T) {
	const (
		ms      = time.Millisecond
		failure = `"keys" failed after "restart": at s1, want a write`
	)
	r, events := tinyRun()
	r.Result.Verdicts = nil
	r.Result.Unread = ""
	r.Result.Recovery = verdict.Recovered{Tour: verdict.Reached{Asked: true, Text: failure}}
	r.Result.Toured = verdict.Toured{
		Phases:   []verdict.Phase{{Name: "restart", At: 1200 * ms, Until: 1500 * ms}, {Name: verdict.LapPhase, At: 1500 * ms, Until: 1900 * ms}},
		Faults:   []verdict.Fault{{At: 1200 * ms, Until: 1300 * ms, Kind: "restart", Nodes: []string{"s1"}, Text: "restart of s1"}},
		FailedAt: 1600 * ms,
	}
	r.Result.CheckOverdue(r.Scenario.Checks) // only invariants and recovery
	d := build(t, r, events)

	recovery := d.Verdicts[len(d.Verdicts)-1]
	if want := "tour: " + failure; recovery.Text != want {
		t.Errorf("the verdict recovery says %q, want %q", recovery.Text, want)
	}
	if diff := cmp.Diff([]page.Finding{{Kind: "tour", Text: failure, At: int64(1600 * ms)}}, recovery.Findings); diff != "" {
		t.Errorf("findings of recovery (-want +got):\n%s", diff)
	}
	if got := d.Faults[len(d.Faults)-1].Text; got != "restart of s1" {
		t.Errorf("the last fault of the page is %q, want that of the chore", got)
	}
	const want = `
Tour
      1.200s to     1.500s  the chore restart
      1.200s to     1.300s    restart of s1
      1.500s to     1.900s  a lap of the tour
`
	if got := report.Text(r, d); !strings.Contains(got, want) {
		t.Errorf("Text() =\n%s\nwant it to contain%s", got, want)
	}
}

func TestReportOfACrashNamesTheChore(t *testing.T) {
	r, _ := crashedRun(t)
	recording := encodeTrace(t, []trace.Event{
		{At: time.Second, Kind: trace.Op, Node: "tourist", Text: "lap begins"},
		{At: 2 * time.Second, Kind: trace.Op, Node: "tourist", Text: "reboot begins"},
		{At: 3 * time.Second, Kind: trace.Log, Node: "s1", Text: "INFO the last line"},
	})
	got, err := os.ReadFile(filepath.Join(writeReport(t, r, recording.Bytes()), report.TextFile))
	const want = "1.000s to     2.000s  a lap of the tour\n      2.000s to     3.000s  the chore reboot\n"
	if err != nil || !strings.Contains(string(got), want) {
		t.Errorf("report.txt = %s, %v; want it to contain %q", got, err, want)
	}
}
