package debugger

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/sim/nemesis"
	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

// fakeRun returns a run of two nodes, whose Look returns a snapshot of both without replaying anything.
func fakeRun() Run {
	r := Run{Events: []trace.Event{
		{Node: "s1", Kind: trace.Life, Text: "start 1"},
		{Node: "s2", Kind: trace.Life, Text: "start 1"},
		{At: time.Second, Node: "s2", Kind: trace.Log, Text: "hello"},
	}}
	r.Look = func(_ context.Context, stop snapshots.Stop) (snapshots.Snapshot, error) {
		n := stop.Event + 1
		return snapshots.Snapshot{Events: n, Fingerprint: r.fingerprint(n), Nodes: []snapshots.Node{{Name: "s1"}, {Name: "s2"}}}, nil
	}
	return r
}

// divergingRun returns a fakeRun whose replays have a different fingerprint than the recording.
func divergingRun() Run {
	r := fakeRun()
	replay := r.Look
	r.Look = func(ctx context.Context, stop snapshots.Stop) (snapshots.Snapshot, error) {
		snapshot, err := replay(ctx, stop)
		snapshot.Fingerprint = "another"
		return snapshot, err
	}
	return r
}

func TestDivergedReplayWarns(t *testing.T) {
	var out bytes.Buffer
	s := New(divergingRun(), Program{}, &out)
	if err := s.Serve(t.Context(), "nodes", nil); !errors.Is(err, ErrDiverged) ||
		!strings.Contains(out.String(), "REPLAY DIVERGED") {
		t.Errorf("Serve(nodes) = %v, want ErrDiverged and a warning; output:\n%s", err, out.String())
	}
}

// The divergence warning must be printed on its own, not as a line of the diff.
func TestDiffExcludesWarning(t *testing.T) {
	var out bytes.Buffer
	s := New(divergingRun(), Program{}, &out)
	if err := s.Do(t.Context(), "diff files s1 s2"); err != nil {
		t.Fatal(err)
	}
	if text := out.String(); !s.diverged || !strings.Contains(text, "REPLAY DIVERGED") || strings.Contains(text, "- !!!") {
		t.Errorf("Do(diff files s1 s2): diverged = %t, want true and a warning outside the diff; output:\n%s",
			s.diverged, text)
	}
}

func TestInspectionsAreCached(t *testing.T) {
	r := fakeRun()
	inspections := 0
	replay := r.Look
	r.Look = func(ctx context.Context, stop snapshots.Stop) (snapshots.Snapshot, error) {
		inspections++
		return replay(ctx, stop)
	}
	s := New(r, Program{}, io.Discard)
	for _, c := range []string{"nodes", "clock", "step", "nodes", "back", "nodes", "goto 0.5s", "nodes", "goto 0s",
		"goto #2", "nodes"} {
		if err := s.Do(t.Context(), c); err != nil {
			t.Fatalf("Do(%q) failed: %v", c, err)
		}
	}
	if inspections != 4 {
		t.Errorf("Run.Look was called %d times, want 4, once for each inspected position", inspections)
	}
}

func TestComplete(t *testing.T) {
	program := Program{Triggers: []nemesis.Trigger{{Name: "elected"}}, Commands: []Command{{Name: "raft", Args: "NODE"}}}
	s := New(fakeRun(), program, io.Discard)
	for line, want := range map[string][]string{
		"ra": {"raft"}, "li": {"list"}, "c": {"clock", "conns"}, "diff f": {"faults", "files", "filter"},
		"diff files s1": {"s1"}, "x": nil, "raft ": {"s1", "s2"}, "raft s1 ": nil, "goto ": {"end", "start"},
		"prev tr": {"trigger"}, "next elec": {"elected"}, "help ra": {"raft"}, "nosuch ": nil,
	} {
		if got := s.Complete(line); !slices.Equal(got, want) {
			t.Errorf("Complete(%q) = %v, want %v", line, got, want)
		}
	}
}

func TestNextHitOfAnyTrigger(t *testing.T) {
	r := fakeRun()
	r.Passages = []nemesis.Hit{{At: time.Second, Point: "elected", Node: "s2"}}
	var out bytes.Buffer
	err := New(r, Program{}, &out).Do(t.Context(), "next trigger")
	if want := "s2 hits the trigger elected\n"; err != nil || !strings.HasPrefix(out.String(), want) {
		t.Errorf("Do(next trigger) printed %q, %v; want the prefix %q", out.String(), err, want)
	}
}

func TestEveryCommandHasHelp(t *testing.T) {
	var out bytes.Buffer
	s := New(fakeRun(), Program{}, &out)
	for _, c := range s.commands() {
		out.Reset()
		if err := s.Do(t.Context(), "help "+c.Name); err != nil || !strings.HasPrefix(out.String(), c.Name) ||
			!strings.Contains(out.String(), c.About) {
			t.Errorf("Do(help %s) = %v, want the command's name and summary; output:\n%s", c.Name, err, out.String())
		}
	}
}

func TestCommandOutput(t *testing.T) {
	for _, c := range []struct {
		line, want string // want is a part of the output
		wantErr    error
	}{
		{"he", "Commands", nil},
		{"hel qu", "quit: end the session", nil},
		{"qu", "", ErrQuit},
		{"diff clock s1 s2", "+ s2", nil},
		{"diff goroutines s1 s2", "no differences", nil},
	} {
		var out bytes.Buffer
		err := New(fakeRun(), Program{}, &out).Do(t.Context(), c.line)
		if !errors.Is(err, c.wantErr) || !strings.Contains(out.String(), c.want) {
			t.Errorf("Do(%q) printed %q, %v; want %q, %v", c.line, out.String(), err, c.want, c.wantErr)
		}
	}
}

func TestClockReportsFailedReplay(t *testing.T) {
	r := fakeRun()
	r.Look = func(context.Context, snapshots.Stop) (snapshots.Snapshot, error) {
		return snapshots.Snapshot{}, io.ErrUnexpectedEOF
	}
	if err := New(r, Program{}, io.Discard).Do(t.Context(), "clock"); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("Do(clock) = %v, want the error of the replay", err)
	}
}

func TestDumpOmitsEndedProcesses(t *testing.T) {
	const dump = `goroutine 7 [select (durable), synctest bubble 1, node s1 (dead), since 1]:

goroutine 8 [select (durable), synctest bubble 1, node s1, since 2]:
`
	if got := parseDump(dump); len(got) != 1 || got[0].node != "s1" || got[0].since != 2 {
		t.Errorf("parseDump() = %+v, want only the goroutine of s1 that has waited since 2ns", got)
	}
}

func TestClockJumpsLastToTheEnd(t *testing.T) {
	const ms = time.Millisecond
	jump := func(at, by time.Duration) nemesis.FaultRecord {
		return nemesis.FaultRecord{Kind: "clock-jump", At: at, Until: at + ms, By: by, Nodes: []string{"s1"}, Text: "a jump"}
	}
	for _, c := range []struct {
		faults []nemesis.FaultRecord
		want   string
	}{
		{[]nemesis.FaultRecord{{Kind: "pause", At: ms, Until: 2 * ms}}, "no fault is active here\n"},
		{
			[]nemesis.FaultRecord{jump(ms, time.Minute), jump(5*ms, -time.Second), jump(time.Hour, time.Hour)},
			"since 1ms to the end: a jump\nsince 5ms to the end: a jump\njumps have left the clock of s1 off by 59s\n",
		},
	} {
		r := fakeRun()
		r.Faults = c.faults
		var out bytes.Buffer
		s := New(r, Program{}, &out)
		if err := s.Do(t.Context(), "goto end"); err != nil {
			t.Fatal(err)
		}
		out.Reset()
		if err := s.Do(t.Context(), "faults"); err != nil || out.String() != c.want {
			t.Errorf("Do(faults) printed %q, %v; want %q", out.String(), err, c.want)
		}
	}
}
