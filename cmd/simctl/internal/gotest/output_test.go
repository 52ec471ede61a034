package gotest

import (
	"errors"
	"strings"
	"testing"
)

func TestJudge(t *testing.T) {
	// A caret stands for the marker.
	const run, pass, fail = "^=== RUN   T\n", "^--- PASS: T (0.10s)\n", "^--- FAIL: T (0.10s)\n"
	const failure, ok, exit = "^=== FAILURE\n", "^=== RESULT {}\n", `^=== RESULT {"Err":"exit status 1"}` + "\n"
	for _, c := range []struct {
		output  string
		status  status
		message string
	}{
		{run + "no line break" + pass + ok, passed, ""},
		{run + "--- FAIL: T (0.00s)\npanic: only text\n" + pass + ok, passed, ""},
		{run + "^--- SKIP: T (0.00s)\n" + ok, skipped, ""},
		{"TestMain runs nothing\n" + ok, skipped, ""},
		{run + ok, failed, "the test binary exited during the test"},
		{run + pass, failed, "signal: killed"},
		{run + pass + "leaked goroutines\nstack\n" + exit, failed, "leaked goroutines; exit status 1"},
		{run + "    a.go:1: log\n    a.go:2: got\n        more\n" + failure + "    a.go:3: next\n" + fail + exit,
			failed, "a.go:2: got more"},
		{run + "    a.go:2: \n        \tError Trace:\t/a.go:2\n        \tError: \tNot equal\n" + failure + fail + exit,
			failed, "a.go:2: Not equal"},
		{run + "\x1b[38;5;9m• [FAILED] [0.1 seconds]\nspec\n  [FAILED] Expected\n    1\x1b[0m\n  In [It] at: /a/a.go:2 @ now\n" +
			`^=== RESULT {"Refused":"runs ls"}`, failed, "a.go:2: Expected 1"},
		{run + failure + fail + exit, failed, "failed without a message"},
		{run + fail + "got:\na\nwant:\nb\n" + exit, failed, "got: a want: b"},
		{run + `^=== RESULT {"Refused":"runs ls"}`, notSimulated, "runs ls"},
		{run + "    a.go:2: wrong\n" + failure + `^=== RESULT {"Refused":"runs ls"}`, failed, "a.go:2: wrong"},
		{run + `^=== LACK 0 "a.test" ""` + "\n" + pass + ok, passed, ""},
		{run + "no line break    a.go:2: wrong\n" + failure + fail + exit, failed, "a.go:2: wrong"},
		{run + "    a.go:2: wrong\nanother goroutine\n" + failure + fail + exit, failed, "a.go:2: wrong"},
		{run + strings.Repeat("noise\n", maxEvents+1) + "    a.go:2: late\n" + failure + fail + exit, failed, "a.go:2: late"},
	} {
		transcript := parse(strings.NewReader(strings.ReplaceAll(c.output, "^", marker)))
		o := judge(transcript, "T", errors.New("signal: killed"))
		if o.status != c.status || o.message != c.message || len(o.events) > maxEvents {
			t.Errorf("output %.300q: status %d, message %q, %d events; want %d, %q",
				c.output, o.status, o.message, len(o.events), c.status, c.message)
		}
	}
}

// judgeLines judges the test T, which prints lines and fails.
func judgeLines(lines ...string) *outcome {
	output := "^=== RUN   T\n" + strings.Join(lines, "\n") + "\n^--- FAIL: T (0.10s)\n^=== RESULT {}\n"
	return judge(parse(strings.NewReader(strings.ReplaceAll(output, "^", marker))), "T", nil)
}

func TestRaceNearPassingSubtestIsShown(t *testing.T) {
	const run, pass, race = "^=== RUN   T/a", "^--- PASS: T/a (0.00s)", "WARNING: DATA RACE\nRead at 0x1"
	for _, lines := range [][]string{{run, pass, race}, {run, race, pass}} {
		o := judgeLines(lines...)
		wantMatches(t, failureOutput(o.events, o.failure), race)
	}
}

func TestExcuses(t *testing.T) {
	const host, failure = `^=== LACK 0 "a.test" ""`, "    a.go:1: no such host\n^=== FAILURE"
	const a, passA, b = "^=== RUN   T/a", "^--- PASS: T/a (0.00s)", "^=== RUN   T/b"
	for _, c := range []struct {
		lines []string
		want  bool
	}{
		{[]string{host, failure}, true},
		{[]string{failure, host}, false},
		{[]string{host, a, failure}, true},
		{[]string{a, host, passA, b, failure}, false},
		{[]string{a, b, `^=== LACK 0 "a.test" "T/a"`, failure + " T/b"}, false},
		{[]string{host, "    a.go:1: a.test: wrong", "^=== FAILURE"}, false},
		{[]string{a, host, passA, b, "    a.go:1: lookup a.test", "^=== FAILURE"}, true},
		{[]string{host, "WARNING: DATA RACE"}, false},
	} {
		if got := judgeLines(c.lines...).excuse; (got != nil) != c.want {
			t.Errorf("output %q: excuse = %v, want one: %v", c.lines, got, c.want)
		}
	}
}
