package report_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"tribune/linearizability"
	"tribune/page"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/report"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/trace"
)

var rewrite = flag.Bool("rewrite", false, "update the golden files")

// tinyHistory returns a history in which a read returns an overwritten value.
func tinyHistory() []linearizability.Op {
	const ms = time.Millisecond
	history := []linearizability.Op{
		{Client: 1, Key: "k", Kind: linearizability.Put, Value: "c1-1", Outcome: linearizability.OK, Call: 100 * ms,
			Return: 110 * ms, ServedBy: "s1"},
		{Client: 1, Key: "k", Kind: linearizability.Put, Value: "c1-2", Outcome: linearizability.OK, Call: 200 * ms,
			Return: 220 * ms, ServedBy: "s1"},
		{Client: 2, Key: "k", Kind: linearizability.Get, Mode: "default", Outcome: linearizability.OK, Call: 300 * ms,
			Return: 301 * ms, Found: true, Seen: "c1-1", SeenAt: 9, ServedBy: "s2"},
		{Client: 2, Key: "k", Kind: linearizability.CAS, Value: "c2-1", Index: 5, Outcome: linearizability.OK, Call: 400 * ms,
			Return: 410 * ms, ServedBy: "s2"},
		{Client: 2, Key: "k", Kind: linearizability.Delete, Outcome: linearizability.Failed, Call: 500 * ms, Return: 510 * ms,
			ServedBy: "s2", Error: "No cluster leader"},
		{Client: 3, Key: "probe", Kind: linearizability.Put, Value: "probe-1", Outcome: linearizability.Unknown,
			Call: 1100 * ms, Return: 1600 * ms, ServedBy: "s1", Error: "timeout"},
	}
	for i := range history {
		history[i].ID = i
	}
	return history
}

// tinyRun returns a two-second run and its trace, with examples of most things that a report shows.
func tinyRun() (report.Run, []trace.Event) {
	s := spec.Scenario{Name: "tiny", About: "A run of <two> seconds."}
	s.Topology.Servers, s.Topology.Clients = 2, 2
	s.Workload.Groups = spec.Sizes{spec.Contenders: 1, spec.BankClients: 1}
	s.Duration.Duration = time.Second
	const ms = time.Millisecond
	plan := draw.Plan(s, 7)
	plan.Servers[0].Skew, plan.Servers[1].Rate = 300*ms, 1.05
	history := tinyHistory()
	checkResult := linearizability.Check(history, linearizability.DefaultBudget)
	r := verdict.Result{
		Facts: verdict.Facts{Scenario: "tiny", Seed: 7, Fingerprint: "f00d", Virtual: 2 * time.Second, Events: 99,
			PeakMemory: 1 << 20, Healed: time.Second},
		Ops: verdict.Counts{OK: 4, Failed: 1, Unknown: 1},
		Verdicts: []verdict.Verdict{
			{Check: "linearizable", Expected: "holds", Got: "violated", Text: "5 operations",
				Anomalies: linearizability.Explain(history, checkResult, time.Minute)},
			{Check: "invariants", Expected: "holds", Got: "violated", Text: "one"},
			{Check: "recovery", Expected: "holds", Got: "violated"},
			{Check: "exclusive", Expected: "violated", Got: "violated", OK: true, Text: "as known"},
		},
		Faults: []verdict.Fault{{At: 250 * ms, Until: 900 * ms, Kind: "partition", Nodes: []string{"s1"},
			Text: "the network cuts s1 off"}},
		Leaders: []verdict.Leader{{At: 50 * ms, Until: 350 * ms, Term: 2, Server: "s1"}},
		Recovery: verdict.Recovered{Leader: verdict.Reached{Asked: true, Text: "no server leads"},
			Write: verdict.Reached{Asked: true, OK: true}},
		Violations: []sim.Violation{{At: 333 * ms, Invariant: "election safety", Text: "s1 and s2 both lead in term 2"}},
		Lock: &verdict.Locking{Late: []string{"at 1.5s h1 with token 3, after token 4"}, History: []linearizability.LockOp{
			{ID: 7, Client: 5, Kind: linearizability.LockAcquire, Session: "abc", Done: true, Outcome: linearizability.OK,
				Call: 600 * ms, Return: 610 * ms},
		}},
		History: history,
		Transactions: []linearizability.Txn{{ID: 6, Client: 2000, Done: true, Outcome: linearizability.OK, Call: 700 * ms,
			Return: 710 * ms, Steps: []linearizability.Step{
				{Verb: linearizability.StepSet, Key: "b", Value: "1"}, {Verb: linearizability.StepGet, Key: "a", Found: true,
					Seen: "2", SeenAt: 8},
			}}},
		Picture: "<!doctype html><p>a picture",
	}
	events := []trace.Event{
		{At: 0, Node: "s1", Kind: trace.Life, Text: "start 1"},
		{At: 0, Node: "s2", Kind: trace.Life, Text: "start 1"},
		{At: 0, Node: "c1", Kind: trace.Life, Text: "start 1"},
		{At: 0, Node: "w1", Kind: trace.Life, Text: "start 1"},
		{At: 100 * ms, Node: "c1", Kind: trace.Op, Peer: "s1", Text: "put k c1-1"},
		{At: 101 * ms, Node: "s1", Kind: trace.NetDeliver, Peer: "c1", Size: 40, Sum: 1, Text: "tcp", After: ms},
		{At: 250 * ms, Kind: trace.Fault, Text: "the network cuts s1 off"},
		{At: 260 * ms, Node: "s2", Kind: trace.NetDrop, Peer: "s1", Size: 60, Text: "partition"},
		{At: 270 * ms, Node: "s1", Kind: trace.Life, Text: "pause"},
		{At: 280 * ms, Node: "s1", Kind: trace.Fault, Text: "clock jumps by -3s"},
		{At: 290 * ms, Node: "s1", Kind: trace.Life, Text: "resume"},
		{At: 295 * ms, Node: "w1", Kind: trace.Op, Text: `watch k: "c1-2" at 9`},
		{At: 333 * ms, Kind: trace.Check, Text: "election safety: s1 and s2 both lead in term 2"},
		{At: 340 * ms, Node: "s1", Kind: trace.Log, Text: "WARN cluster leadership lost term=2"},
		{At: 345 * ms, Node: "s1", Kind: trace.DiskFail, Peer: "/data/wal", Text: "write: no space"},
		{At: 350 * ms, Node: "s1", Kind: trace.Life, Text: "kill"},
		{At: 360 * ms, Node: "s1", Kind: trace.Life, Text: "power failure"},
		{At: 900 * ms, Kind: trace.Fault, Text: "over: the network cuts s1 off"},
		{At: time.Second, Kind: trace.Fault, Text: "healed"},
		{At: 2 * time.Second, Node: "s2", Kind: trace.Life, Text: "kill"},
	}
	return report.Run{Made: report.Made{Order: runner.Order{Scenario: s, Seed: 7}, Program: "f00d"}, Plan: plan, Result: r,
		Took: time.Second, File: "scenarios/tiny.yaml"}, events
}

func encodeTrace(t *testing.T, events []trace.Event) *bytes.Buffer {
	t.Helper()
	var b bytes.Buffer
	r := trace.NewRecording(&b, 0)
	for _, e := range events {
		r.Record(e)
	}
	if err := r.Flush(); err != nil {
		t.Fatal(err)
	}
	return &b
}

func build(t *testing.T, r report.Run, events []trace.Event) page.Data {
	t.Helper()
	d, err := report.Build(r, "runs/tiny-7", encodeTrace(t, events))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func renderPage(t *testing.T, d page.Data) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := page.Write(&b, d); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestBuild(t *testing.T) {
	r, events := tinyRun()
	d := build(t, r, events)
	if !strings.Contains(d.Settings, "seed: 7") || !strings.Contains(d.Plan, "tiny, seed 7") {
		t.Errorf("Build(): settings =\n%s\nplan =\n%s\nwant seed 7 in both", d.Settings, d.Plan)
	}
	d.Settings, d.Plan = "", "" // other packages test their format
	got, err := json.MarshalIndent(d, "", "\t")
	if err != nil {
		t.Fatal(err)
	}
	got = append(got, '\n')
	golden := filepath.Join("testdata", "tiny.json")
	if *rewrite {
		if err := os.WriteFile(golden, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(string(want), string(got)); d != "" {
		t.Errorf("Build() differs (-want +got); update it with go test -rewrite:\n%s", d)
	}
}

func TestPageEscapesHostileText(t *testing.T) {
	const hostile = `</script><script>alert("x")</script><!-- & '`
	r, events := tinyRun()
	r.Plan.Scenario.About, r.Result.Scenario, r.Result.Picture = hostile, hostile, hostile
	for i := range r.Result.History {
		r.Result.History[i].Key = hostile
	}
	events = append(events, trace.Event{At: 3e9, Node: "s1", Kind: trace.Log, Text: "INFO " + hostile})
	d := build(t, r, events)
	document := string(renderPage(t, d))
	if strings.Contains(document, `alert("x")`) || strings.Contains(document, "<script>alert") {
		t.Errorf("the page contains the script of %q verbatim, want it escaped", hostile)
	}
	if got, want := strings.Count(document, "</script>"), 2; got != want {
		t.Errorf("the page has %d closing script tags, want %d", got, want)
	}
	_, after, _ := strings.Cut(document, `<script type="application/json" id="data">`)
	block, _, _ := strings.Cut(after, "</script>")
	var got page.Data
	if err := json.Unmarshal([]byte(block), &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(d, got); diff != "" {
		t.Errorf("data embedded in the page differ (-want +got):\n%s", diff)
	}
	for _, reference := range []string{"http://", "https://", "src=\"", "@import", "url("} {
		for line := range strings.Lines(document) {
			if strings.Contains(line, reference) && !strings.Contains(line, "www.w3.org/2000/svg") {
				t.Errorf("the page refers to an external resource: %s", strings.TrimSpace(line))
			}
		}
	}
}

// longRunData returns the page data of a ten-minute run with 30,000 operations, and with more messages and log lines
// than fit on a page.
func longRunData() page.Data {
	r, _ := tinyRun()
	r.Result.Virtual = 10 * time.Minute
	r.Result.History, r.Result.Transactions, r.Result.Lock = nil, nil, nil
	r.Plan.Scenario.Topology.Clients = 10
	for i := range 30_000 {
		at := time.Duration(i) * 20 * time.Millisecond
		o := linearizability.Op{ID: i, Client: 1 + i%10, Key: fmt.Sprintf("k%d", i%7), Kind: linearizability.Put,
			Value: fmt.Sprintf("v%d", i), Outcome: linearizability.OK, Call: at, Return: at + 5*time.Millisecond, ServedBy: "s1"}
		if i%50 == 0 {
			o.Outcome = linearizability.Unknown
		}
		r.Result.History = append(r.Result.History, o)
	}
	r.Result.Verdicts = []verdict.Verdict{{Check: "linearizable", Expected: "holds", Got: "violated",
		Anomalies: []linearizability.Anomaly{
			{Kind: linearizability.StaleRead, Text: "an old value", At: r.Result.History[29_000].Call, Ops: []int{29_000, 3}},
		}}}
	var events []trace.Event
	for i := range 10 {
		events = append(events, trace.Event{Node: fmt.Sprintf("c%d", i+1), Kind: trace.Life, Text: "start 1"})
	}
	events = append(events, trace.Event{Node: "s1", Kind: trace.Life, Text: "start 1"},
		trace.Event{Node: "s2", Kind: trace.Life, Text: "start 1"})
	for i := range 300_000 {
		at := time.Duration(i) * 2 * time.Millisecond
		e := trace.Event{At: at, Node: "s1", Peer: "s2", Kind: trace.NetDeliver, Size: 100, Text: "tcp",
			After: time.Millisecond}
		if i%10 == 0 {
			e = trace.Event{At: at, Node: "s1", Kind: trace.Log, Text: fmt.Sprintf("INFO line %d with some more words in "+
				"it, as lines of a log have them", i)}
		}
		if i%10_000 == 0 {
			e.Text = fmt.Sprintf("ERROR %d", i)
		}
		events = append(events, e)
	}
	var b bytes.Buffer
	rec := trace.NewRecording(&b, 0)
	for _, e := range events {
		rec.Record(e)
	}
	_ = rec.Flush() // writing to a buffer cannot fail
	d, err := report.Build(r, "runs/long-7", &b)
	if err != nil {
		panic(err) // cannot happen: the trace was recorded above
	}
	return d
}

func TestPageOfALongRun(t *testing.T) {
	d := longRunData()
	document := renderPage(t, d)
	// The tests of impl/interop/browser open this page, and that of TestReportFromTheTraceOfACrash.
	if err := os.WriteFile(filepath.Join(t.ArtifactDir(), report.PageFile), document, 0o644); err != nil {
		t.Fatal(err)
	}
	if size := len(document); size > 10<<20 {
		t.Errorf("the page has %d bytes, want at most 10 MiB", size)
	}
	if d.Sample.AllMessages || d.Sample.AllEvents || d.Sample.Messages != 270_000 || len(d.Messages.Rows) > 60_000 ||
		len(d.Messages.Rows) < 50_000 {
		t.Errorf("the page has %d of %d messages, AllMessages = %v, AllEvents = %v; want 50000 to 60000 of 270000, "+
			"and both false", len(d.Messages.Rows), d.Sample.Messages, d.Sample.AllMessages, d.Sample.AllEvents)
	}
	if len(d.Ops.Rows) != 30_000 {
		t.Errorf("the page has %d operations, want 30000", len(d.Ops.Rows))
	}
	f := d.Verdicts[0].Findings[0]
	nearbyMessages := 0
	for _, m := range d.Messages.Rows {
		if at := m[0] + m[1]; at > f.At-4e8 && at < f.At+4e8 {
			nearbyMessages++
		}
	}
	if nearbyMessages < 350 {
		t.Errorf("the page has %d of 360 messages near the finding, want at least 350", nearbyMessages)
	}
	errorLines := 0
	for i, e := range d.Events.Rows {
		if e[3] == 3 {
			errorLines++
		}
		if i > 0 && e[0] < d.Events.Rows[i-1][0] {
			t.Fatalf("event %d has time %v after %v, want ascending times", i, e[0], d.Events.Rows[i-1][0])
		}
	}
	if errorLines != 30 {
		t.Errorf("the page has %d error lines, want 30", errorLines)
	}
	for i, w := range d.Sample.Windows {
		if i > 0 && w.From < d.Sample.Windows[i-1].Until {
			t.Errorf("Sample.Windows has %v followed by %v, want no overlap", d.Sample.Windows[i-1], w)
		}
	}
}

func TestCommandsIncludeMutantSeedAndFlags(t *testing.T) {
	r, events := tinyRun()
	r.Mutant, r.Flags = "blind-cas", []string{"-duration", "20s"}
	d, err := report.Build(r, "runs/tiny-7", encodeTrace(t, events))
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, c := range d.Replay {
		lines = append(lines, c.Line)
	}
	for _, want := range []string{
		"simctl replay runs/tiny-7", "simctl debug runs/tiny-7", "simctl explain -seed 7 -duration 20s scenarios/tiny.yaml",
		"simctl run -mutant blind-cas -seed 7 -duration 20s -report runs scenarios/tiny.yaml",
	} {
		if !slices.Contains(lines, want) {
			t.Errorf("commands = %q, want one to be %q", lines, want)
		}
	}
	if got := report.Summarize(r, "", nil).Replay; got != "simctl run -mutant blind-cas -seed 7 -duration 20s "+
		"scenarios/tiny.yaml" {
		t.Errorf("Summary.Replay = %q, want the command with the mutant, the seed and the flags", got)
	}
}

func TestCommandsQuotePaths(t *testing.T) {
	r, events := tinyRun()
	r.File = "my files/tiny.yaml"
	d, err := report.Build(r, "my runs/tiny-7", encodeTrace(t, events))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range d.Replay {
		if !strings.HasSuffix(c.Line, " 'my files/tiny.yaml'") && !strings.HasSuffix(c.Line, " 'my runs/tiny-7'") {
			t.Errorf("command = %s, want it to end with a quoted path", c.Line)
		}
	}
}

func TestDirWithoutAReportIsRefused(t *testing.T) {
	r, events := tinyRun()
	dir := writeReport(t, r, encodeTrace(t, events).Bytes())
	if _, _, err := report.Read(filepath.Dir(dir)); err == nil ||
		!strings.Contains(err.Error(), "use one of the reports in it: "+dir) {
		t.Errorf("Read(parent of a report) = %v, want an error that names the report", err)
	}
	if _, _, err := report.Read(t.TempDir()); err == nil ||
		!strings.Contains(err.Error(), "is not the directory of a report: it has no") {
		t.Errorf("Read(empty directory) = %v, want \"not the directory of a report\"", err)
	}
}

func TestWriteAndRead(t *testing.T) {
	r, events := tinyRun()
	dir := writeReport(t, r, encodeTrace(t, events).Bytes())
	inputs, result, err := report.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	r.Result.Picture = "" // it is in the page
	if diff := cmp.Diff(r.Made, inputs) + cmp.Diff(r.Result, result); diff != "" {
		t.Errorf("Read() differs from what was written (-want +got):\n%s", diff)
	}
	text, err := os.ReadFile(filepath.Join(dir, report.TextFile))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"FAILED  linearizable: violated, expected holds", "stale read: client 2 read k=c1-1 at 0.300 s from s2; c1-1 " +
			"was overwritten by c1-2 of client 1, acknowledged at 0.220 s",
		"election safety: at 0.333 s s1 and s2 both lead in term 2 (at most one leader per term)",
		"the fault phase ended at 1.000 s, and the cluster did not recover in time (leader): no server leads; " +
			"the last leader was s1, in term 2, seen until 0.350 s",
		"late write: at 1.500 s a write of h1 with token 3, after token 4;", "simctl replay " + dir,
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the text report lacks %q:\n%s", want, text)
		}
	}
}

func TestRecoveryFindings(t *testing.T) {
	conditions := reflect.TypeFor[verdict.Recovered]()
	for i := range conditions.NumField() {
		var r verdict.Result
		reflect.ValueOf(&r.Recovery).Elem().Field(i).Set(reflect.ValueOf(verdict.Reached{Asked: true, Text: "not there"}))
		found := report.Findings(r, verdict.Verdict{Check: "recovery", Got: "violated"})
		if len(found) != 1 || !strings.HasSuffix(found[0].Text, "not there") {
			t.Errorf("Findings() with Recovery.%s not reached = %+v, want one with the reason",
				conditions.Field(i).Name, found)
		}
	}
}

// crashedRun returns the tiny run, ended by a panic. Its trace ends in the middle of an event.
func crashedRun(t *testing.T) (r report.Run, recording []byte) {
	t.Helper()
	r, events := tinyRun()
	r.Result = verdict.Result{}
	r.Died = &runner.ExitError{Name: "tiny", Seed: 7, Err: errors.New("exit status 2"),
		Output: "panic: <no> lock\n\ngoroutine 1:\n" + strings.Repeat("more\n", 900) + "the last line"}
	const ms = time.Millisecond
	r.Plan.Injections = []spec.Injection{ // only the first is injected
		{Fault: spec.Fault{Kind: "partition"}, Begin: 250 * ms, Hits: []string{"leader"}},
		{Fault: spec.Fault{Kind: "pause"}, Begin: 250 * ms, Hits: []string{"follower"}},
		{Fault: spec.Fault{Kind: "pause"}, Begin: 260 * ms, Hits: []string{"follower"}},
	}
	events = append(events[:4],
		trace.Event{At: 100 * ms, Node: "c1", Kind: trace.Op, Peer: "s1", Text: "put k c1-1"},
		trace.Event{At: 110 * ms, Node: "c1", Kind: trace.Op, Peer: "s1", Text: "put k returns ok after 10ms done=false " +
			"found=false @0 "},
		trace.Event{At: 120 * ms, Node: "c2", Kind: trace.Op, Peer: "s2", Text: "get k "},
		trace.Event{At: 130 * ms, Node: "c2", Kind: trace.Op, Peer: "s2", Text: "get k returns ok after 10ms done=false " +
			"found=true c1-1@9 "},
		trace.Event{At: 140 * ms, Node: "c2", Kind: trace.Op, Peer: "s2", Text: "delete k "},
		trace.Event{At: 150 * ms, Node: "c2", Kind: trace.Op, Peer: "s2", Text: "delete k returns failed after 10ms done=false " +
			"found=false @0 No cluster leader"},
		trace.Event{At: 200 * ms, Node: "s1", Kind: trace.Log, Text: "INFO election won part=raft term=2 tally=2"},
		trace.Event{At: 200 * ms, Node: "s1", Kind: trace.Log, Text: "INFO entering leader state part=raft"},
		trace.Event{At: 250 * ms, Kind: trace.Fault, Text: "the network cuts s1 off from the other nodes"},
		trace.Event{At: 260 * ms, Kind: trace.Fault, Text: "s2 gets an empty disk"},
		trace.Event{At: 300 * ms, Node: "s1", Kind: trace.Log, Text: "INFO entering follower state part=raft"},
		trace.Event{At: 333 * ms, Kind: trace.Check, Text: "election safety: s1 and s2 both lead in term 2"},
		trace.Event{At: 400 * ms, Kind: trace.Fault, Text: "over: the network cuts s1 off from the other nodes"},
		trace.Event{At: 500 * ms, Node: "c1", Kind: trace.Op, Peer: "s1", Text: "cas k c1-2"},
		trace.Event{At: 600 * ms, Node: "s2", Kind: trace.Life, Text: "kill"},
		trace.Event{At: 700 * ms, Node: "s1", Kind: trace.Log, Text: "INFO cut off in the middle"},
	)
	all := encodeTrace(t, events).Bytes()
	return r, all[:len(all)-5]
}

// writeReport writes a report and returns its directory.
func writeReport(t *testing.T, r report.Run, recording []byte) string {
	t.Helper()
	dir := filepath.Join(t.ArtifactDir(), "tiny-7")
	if err := report.Write(dir, r, bytes.NewReader(recording)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestReportFromTheTraceOfACrash(t *testing.T) {
	r, recording := crashedRun(t)
	dir := writeReport(t, r, recording)
	_, result, err := report.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	const ms = time.Millisecond
	want := verdict.Result{
		Facts: verdict.Facts{Scenario: "tiny", Seed: 7, Virtual: 600 * ms},
		Ops:   verdict.Counts{OK: 2, Failed: 1, Unknown: 1},
		Verdicts: []verdict.Verdict{
			{Check: "the run", Expected: "a result", Got: "no result", Text: "panic: <no> lock"},
			{Check: "invariants", Expected: "holds", Got: "violated", Text: "violations in the trace: 1"},
		},
		Faults: []verdict.Fault{{At: 250 * ms, Until: 400 * ms, Kind: "partition", Nodes: []string{"s1"},
			Text: "the network cuts s1 off from the other nodes"}},
		Leaders:    []verdict.Leader{{At: 200 * ms, Until: 260 * ms, Term: 2, Server: "s1"}},
		Violations: []sim.Violation{{At: 333 * ms, Invariant: "election safety", Text: "s1 and s2 both lead in term 2"}},
		History: []linearizability.Op{
			{Client: 1, Key: "k", Kind: linearizability.Put, Value: "c1-1", Outcome: linearizability.OK, Call: 100 * ms,
				Return: 110 * ms, ServedBy: "s1"},
			{ID: 1, Client: 2, Key: "k", Kind: linearizability.Get, Outcome: linearizability.OK, Call: 120 * ms,
				Return: 130 * ms, Found: true, Seen: "c1-1", SeenAt: 9, ServedBy: "s2"},
			{ID: 2, Client: 2, Key: "k", Kind: linearizability.Delete, Outcome: linearizability.Failed, Call: 140 * ms,
				Return: 150 * ms, ServedBy: "s2", Error: "No cluster leader"},
			{ID: 3, Client: 1, Key: "k", Kind: linearizability.CAS, Value: "c1-2", Outcome: linearizability.Unknown,
				Call: 500 * ms, Return: 600 * ms, ServedBy: "s1", Error: "the run ended before the response"},
		},
	}
	if diff := cmp.Diff(want, result); diff != "" {
		t.Errorf("the result from the trace differs (-want +got):\n%s", diff)
	}
	for file, wants := range map[string][]string{
		report.DeathFile: {"panic: <no> lock\n", "the last line"},
		report.TextFile: {"FAILED  the run: no result, expected a result", "exit status 2", "panic: <no> lock",
			"the last line", "see died.txt", "the network cuts s1 off", "simctl replay " + dir},
		report.PageFile: {`"cause":"panic: \u003cno\u003e lock"`, `"kind":"the end"`},
	} {
		text, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range wants {
			if !strings.Contains(string(text), want) {
				t.Errorf("after Write() of a crashed run, %s lacks %q", file, want)
			}
		}
		if lines := strings.Count(string(text), "more\n"); file == report.TextFile && lines > 500 {
			t.Errorf("the text has %d lines of the process's output, want at most 500", lines)
		}
	}
	if s := report.Summarize(r, dir, r.Died); s.OK || s.Error != "exit status 2: panic: <no> lock" {
		t.Errorf("Summarize() = %+v, want a failure with the exit status and the panic", s)
	}
}

func TestTextHasDeadlocksOfFailedRun(t *testing.T) {
	const all = "\nStuck goroutines\n  s1: a waits\n  b holds\n  s2: c waits\n"
	for _, ok := range []bool{false, true} {
		r, events := tinyRun()
		r.Result.Verdicts = []verdict.Verdict{{OK: ok}}
		r.Result.Deadlocks = []string{"s1: a waits\nb holds", "s2: c waits"}
		if got := report.Text(r, build(t, r, events)); strings.Contains(got, all) == ok {
			t.Errorf("Text() with OK=%t:\n%s\nwant %q only after a failure", ok, got, all)
		}
	}
}

func TestLeadersComeFromTheTrace(t *testing.T) {
	const ms = time.Millisecond
	r, events := tinyRun()
	r.Result.Leaders = append(r.Result.Leaders, verdict.Leader{At: 2050 * ms, Until: 2100 * ms, Term: 3, Server: "s3"})
	events = append(events,
		trace.Event{At: 2010 * ms, Node: "s3", Kind: trace.Log, Text: "INFO election won part=raft term=3 tally=2"},
		trace.Event{At: 2010 * ms, Node: "s3", Kind: trace.Log, Text: "INFO entering leader state part=raft"},
	)
	leaders, err := report.Leaders(r.Result.Leaders, encodeTrace(t, events))
	if err != nil {
		t.Fatal(err)
	}
	var got []time.Duration
	for _, l := range leaders {
		got = append(got, l.At)
	}
	if want := []time.Duration{50 * ms, 2010 * ms}; !slices.Equal(got, want) {
		t.Errorf("Leaders() begin at %v, want %v: one that was only polled, and one as it was elected", got, want)
	}
}
