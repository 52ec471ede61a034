package harness_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

// restartsBadly logs its restarts. It panics in its second process, and with another cause in its third.
func restartsBadly() {
	starts, _ := os.ReadFile("starts") // missing at first
	must(os.WriteFile("starts", append(starts, '.'), 0o600))
	fmt.Println("start number", len(starts)+1)
	switch len(starts) {
	case 1:
		panic(fmt.Sprintf("segment %x is missing", time.Now().UnixNano()))
	case 2:
		var counts *[1]int
		counts[0]++
	}
	time.Sleep(time.Hour)
}

// twoAnomalies reports two kinds of anomalies in every history.
func twoAnomalies([]linearizability.Op) []linearizability.Anomaly {
	return []linearizability.Anomaly{{Kind: "gap", Text: "in x"}, {Kind: "gap", Text: "in y"}, {Kind: "duplicate", Text: "of 7"}}
}

// asserts writes what Antithesis's SDK writes, and opens its file as the SDK does.
func asserts() {
	f, err := os.OpenFile(os.Getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), os.O_RDWR|os.O_CREATE, 0o644)
	must(err)
	must(f.Truncate(0))
	report := func(display, message, file string, hit, condition bool) {
		_, err := fmt.Fprintf(f, `{"antithesis_assert":{"location":{"file":%q,"begin_line":7},"display_type":%q,"message":%q,`+
			`"hit":%t,"condition":%t,"details":{"term":3}}}`+"\n", file, display, message, hit, condition)
		must(err)
	}
	report("Always", "Go application under test compiled with CGO enabled", "", true, false)
	report("Unreachable", "only declared", "/src/raft.go", false, false)
	report("Always", "holds", "/src/raft.go", true, true)
	report("Sometimes", "the log is compacted", "/src/raft.go", true, false)
	report("Sometimes", "a vote is split", "/src/raft.go", true, true)
	report("Sometimes", "a vote is split", "/src/raft.go", true, false)
	report("Always", "one leader", "/src/raft.go", true, false)
	time.Sleep(time.Hour)
}

var (
	missingSegment = harness.Accepted{Kind: "a node panics", Text: "is missing", Reason: "deliberate"}
	nilPointer     = harness.Accepted{Kind: "a node panics", Text: "nil pointer", Reason: "known"}
	gapInX         = harness.Accepted{Kind: "gap", Text: "in x", Reason: "known"}
)

func surveySystems() harness.Systems {
	buggy := idle(restartsBadly, "a")
	buggy.Anomalies = twoAnomalies
	buggy.Faults = nemesis.Mix{Kinds: []string{"kill"}}
	buggy.Goals = []harness.Goal{
		{Name: "second start", Line: `start number 2$`},
		{Name: "process-paused"},
		{Name: "no fault", Reached: func(r harness.Result) bool { return len(r.Faults) == 0 }},
	}
	known := buggy
	known.Accept = []harness.Accepted{missingSegment, nilPointer, gapInX}
	allKnown := buggy
	allKnown.Accept = []harness.Accepted{{Kind: "a node panics", Reason: "all"}, {Kind: "gap", Reason: "all"},
		{Kind: "duplicate", Reason: "all"}, {Kind: "lost write", Reason: "fixed"}}
	slow := idle(rotate, "a")
	slow.Do = func(context.Context, *harness.Client, *linearizability.Op) error {
		time.Sleep(time.Second)
		return nil
	}
	slow.Every = time.Millisecond
	return harness.Systems{"with-bugs": buggy, "with-known-bugs": known, "with-only-known-bugs": allKnown,
		"with-assertions": idle(asserts, "a"), "with-slow-requests": slow}
}

func TestLongSurveyShrinksOneCaseOfEachKind(t *testing.T) {
	testenv.Long(t)
	s, err := systems().Survey(t.Context(), "with-bugs", harness.Search{Last: 16, Folder: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	faults := map[string]int{ // that the kind of problem needs
		"gap": 0, "duplicate": 0, "a node panics: segment N is missing": 1,
		"a node panics: runtime error: invalid memory address or nil pointer dereference in harness_test.restartsBadly": 1,
	}
	if s.Cases != 16 || len(s.Findings) != len(faults) {
		t.Fatalf("Survey() =\n%vwant %d findings in 16 cases", s, len(faults))
	}
	for _, f := range s.Findings {
		if want, ok := faults[f.Kind]; !ok || len(f.Smallest.Case.Faults) != want || f.Failed < 2 {
			t.Errorf("finding %q of %d cases has the faults %+v; want several cases, and as many faults as in %v", f.Kind,
				f.Failed, f.Smallest.Case.Faults, faults)
		}
		if f.Failed > s.Cases {
			t.Errorf("finding %q counts %d cases, want at most the survey's %d", f.Kind, f.Failed, s.Cases)
		}
		c, err := harness.Load(f.Name)
		if err != nil {
			t.Fatal(err)
		}
		if r, err := systems().Run(t.Context(), c); err != nil || r.Problem != f.Smallest.Problem {
			t.Errorf("Run(%s): problem = %q, %v; want %q", f.Name, r.Problem, err, f.Smallest.Problem)
		}
		if !strings.Contains(s.String(), f.Kind) || !strings.Contains(s.String(), f.Name) {
			t.Errorf("String() =\n%vwant %q and %s in it", s, f.Kind, f.Name)
		}
	}
	restarted, calm := s.Goals["second start"], s.Goals["no fault"]
	if paused, listed := s.Goals["process-paused"]; restarted == 0 || calm == 0 || restarted+calm != s.Cases || paused > 0 || !listed {
		t.Errorf("Goals = %v, want a second start or no fault in each of %d cases, and no pause", s.Goals, s.Cases)
	}
}

func TestSurveyEndsIfTheFirstCaseHasNoResult(t *testing.T) {
	s, err := systems().Survey(t.Context(), "check-panics", harness.Search{})
	if s == nil || s.Cases != 1 || err == nil || !strings.Contains(err.Error(), "cannot count") {
		t.Errorf("Survey(check-panics) = %v, %v; want one case and its error", s, err)
	}
}

func TestCanceledSurveyKeepsItsFindings(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s, err := systems().Survey(ctx, "with-bugs", harness.Search{Logf: func(string, ...any) { cancel() }})
	if s == nil || len(s.Findings) == 0 || !s.Findings[0].Stopped || !errors.Is(err, context.Canceled) {
		t.Errorf("Survey() = %v, %v; want a finding that is not shrunk, and context.Canceled", s, err)
	}
}

func TestAcceptedProblemsDoNotHideOthers(t *testing.T) {
	c := loadCase(t, "{system: with-known-bugs, seed: 1, faults: [{kind: kill, target: a, at: 1s}]}")
	r, err := systems().Run(t.Context(), c)
	if err != nil || r.Problem != "gap: in y" || len(r.Anomalies) != 2 {
		t.Errorf("Run(): problem %q, anomalies %v, %v; want the gap in y, and the duplicate", r.Problem, r.Anomalies, err)
	}
	var accepted []harness.Accepted
	for _, p := range r.Problems {
		accepted = append(accepted, p.Accepted)
	}
	if want := []harness.Accepted{missingSegment, nilPointer, gapInX, {}, {}}; !slices.Equal(accepted, want) {
		t.Errorf("Run(): the problems are accepted by %v, want %v", accepted, want)
	}
}

func TestSearchCountsAcceptedProblemsAndGoals(t *testing.T) {
	var out strings.Builder
	f, err := systems().Find(t.Context(), "with-only-known-bugs",
		harness.Search{Last: 16, Logf: func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }})
	if f != nil || err != nil {
		t.Fatalf("Find() = %v, %v; want no finding", f, err)
	}
	for _, want := range []string{"accepted in 16 cases: gap (all)", "accepted in 0 cases: lost write (fixed)",
		"second start in ", "warning: no case reached these goals: process-paused\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("Find() logged\n%swant %q in it", &out, want)
		}
	}
}

func TestFaultBeginsAtAGoal(t *testing.T) {
	r, err := systems().Run(t.Context(), loadCase(t, `{system: with-only-known-bugs, seed: 1, faults: [
		{kind: kill, target: a, at: 1s}, {kind: clock-jump, target: here, by: 1s, on: second start}]}`))
	if err != nil || len(r.Faults) != 2 {
		t.Errorf("Run(): faults = %+v, %v; want two", r.Faults, err)
	}
}

func TestAssertionsAreChecksAndGoals(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "with-assertions", Seed: 1})
	want := `an assertion fails: one leader: on a at raft.go:7, with {"term":3}, at 0s`
	if err != nil || r.Problem != want || len(r.Problems) != 1 {
		t.Errorf("Run(): problems = %+v, %v; want only %q", r.Problems, err, want)
	}
	if got, want := fmt.Sprint(r.Goals), "map[a vote is split:true the log is compacted:false]"; got != want {
		t.Errorf("Run(): goals = %s, want %s", got, want)
	}
}

func TestDescriptionSaysWhatAKillInterrupted(t *testing.T) {
	for trigger, want := range map[string]string{
		"file-create-before": "in progress: create /data/current, in harness_test.rotate (search_hazards_test.go:",
		"file-rename-after":  "ended 0s before: rename /data/current to /data/old, in harness_test.rotate (search_hazards_test.go:",
	} {
		r, err := systems().Run(t.Context(), loadCase(t,
			`{system: with-slow-requests, seed: 1, faults: [{kind: kill, target: here, at: 1500ms, file: "*", on: `+trigger+`}]}`))
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"when a was killed at 1.600 s:\n  in progress: get of client1, since 1.0", want} {
			if !strings.Contains(r.Describe(), want) {
				t.Errorf("after a kill on %s, Describe() =\n%swant %q in it", trigger, r.Describe(), want)
			}
		}
	}
}
