package harness_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"tribune/harness"
)

func TestAdviceIsTested(t *testing.T) {
	const (
		power = "clients: 1, duration: 3s, faults: [{kind: power, target: a, at: 1s, every: 300ms, for: 10ms}]"
		kill  = "clients: 1, every: 1s, duration: 3s, faults: [{kind: kill, target: a, at: 2s, for: 10ms}]"
	)
	for _, test := range []struct {
		flaw, keys string
		want       []string // see checkText
	}{
		{"syncs no directory", power, []string{"set Disk.Ordered", "!also fails"}},
		{"syncs nothing", power, []string{"!set Disk.Ordered", "also fails if directories behave as on ext4"}},
		{"restarts slowly", kill, []string{"raise System.Settle", "!also fails"}},
		{"fails each restart", kill, []string{"!raise System.Settle", "also fails with a Settle of 5m0s"}},
		{"panics at the start", kill, []string{"also fails without faults: a node panics"}},
	} {
		t.Chdir(t.TempDir())
		writeCase(t, "testdata/harness/old.yaml", shelfName(test.flaw), test.keys)
		checkText(t, "Test() of "+test.flaw, testShelf(t, test.flaw, blindSearch(), true), test.want...)
	}
}

func TestClockJumpLastsToTheEnd(t *testing.T) {
	c := shelfCase(t, "waits for its clock", "clients: 1, duration: 2s, faults: [{kind: clock-jump, target: a, at: 1s, by: -8m}]")
	var events strings.Builder
	r, err := systems().Replay(t.Context(), c, harness.ReplayOptions{Lines: &events, Brief: true})
	if err != nil {
		t.Fatal(err)
	}
	checkText(t, "the events of Replay()", events.String(), "the clock of a", "!over: ")
	f := harness.Finding{Smallest: r}
	checkText(t, "Finding.String()", f.String(), "to    the end", "the clock of a is still 8m0s behind")
}

func TestSurveyOutOfTimeDescribesItsFinding(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	logf := func(format string, args ...any) {
		if strings.Contains(fmt.Sprintf(format, args...), " fails: ") {
			cancel()
		}
	}
	s, _ := systems().Survey(ctx, shelfName("panics at the start"), harness.Search{Logf: logf}) // it returns the end of ctx
	if s == nil || len(s.Findings) != 1 {
		t.Fatalf("Survey() = %v, want one finding", s)
	}
	checkText(t, "Finding.String()", s.Findings[0].String(), "(*shelf).start", "goroutine ")
}
