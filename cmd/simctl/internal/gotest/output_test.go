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
		{run + failure + fail + exit, failed, "failed without a message"},
		{run + fail + "got:\na\nwant:\nb\n" + exit, failed, "got: a want: b"},
		{run + `^=== RESULT {"Refused":"runs ls"}`, notSimulated, "runs ls"},
		{run + "    a.go:2: wrong\n" + failure + `^=== RESULT {"Refused":"runs ls"}`, failed, "a.go:2: wrong"},
		{run + pass + `^=== RESULT {"Lacked":"a host"}`, passed, ""},
		{run + strings.Repeat("noise\n", maxEvents+1) + "    a.go:2: late\n" + failure + fail + exit, failed, "a.go:2: late"},
	} {
		transcript := parse(strings.NewReader(strings.ReplaceAll(c.output, "^", marker)), "T")
		o := judge(transcript, "T", errors.New("signal: killed"))
		if o.status != c.status || o.message != c.message || len(o.events) > maxEvents {
			t.Errorf("output %.300q: status %d, message %q, %d events; want %d, %q",
				c.output, o.status, o.message, len(o.events), c.status, c.message)
		}
	}
}
