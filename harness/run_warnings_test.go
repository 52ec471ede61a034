package harness_test

import (
	"fmt"
	"strings"
	"testing"

	"tribune/harness"
)

func TestWarningsOfLongRunningServices(t *testing.T) {
	const (
		calm       = "duration: 2s"
		manyResets = "duration: 16s, every: 500ms, faults: [{kind: reset, target: b, at: 5s, every: 300ms}]"
		outage     = "duration: 6s, every: 500ms, faults: [{kind: kill, target: b, at: 1s, for: 4s}]"
	)
	for _, test := range []struct {
		flaw, keys string
		want       []string // parts of the warnings; nil: there are none
	}{
		{"none", manyResets, nil},
		{"leaks goroutines", manyResets, []string{"goroutines may leak: a keeps", "started in program_relay_test.go:"}},
		{"leaks descriptors", manyResets, []string{"descriptors may leak: a keeps", "(*relay).stayConnected (program_relay_test.go:"}},
		{"restartable leak", restartAfterRest(), []string{"goroutines may leak: a keeps"}},
		{"accepted", manyResets, nil},
		{"fills a pool", manyResets, nil},
		{"has timers", manyResets, nil},
		{"never pauses", outage, []string{"loop without a pause", "a made over 100 connections to 10.0.0.2:7000"}},
		{"has many dialers", outage, nil},
		{"hangs in its shutdown", calm, []string{"a shutdown hangs: a still runs", "waits to receive at program_relay_test.go:"}},
		{"drains slowly", calm, nil},
		{"panics at its deadline", calm, nil},
	} {
		r := runWritten(t, relayName(test.flaw), test.keys)
		if r.Problem != "" || (len(r.Caveats) == 0) != (test.want == nil) {
			t.Errorf("Run() of %q: problem %q, warnings %q; want no problem, and warnings with %q", test.flaw, r.Problem, r.Caveats, test.want)
		}
		checkText(t, "the warnings of "+test.flaw, strings.Join(r.Caveats, "\n"), test.want...)
	}
}

func TestTimeGoesOnWhileLookupsFail(t *testing.T) {
	r := runWritten(t, relayName("never pauses"), `duration: 7s, every: 500ms,
		faults: [{kind: no-name, target: b, at: 5s}, {kind: reset, target: b, at: 6s}]`)
	if r.Problem != "" {
		t.Errorf("Run() of a program that repeats a lookup without a pause: problem %q, want none", r.Problem)
	}
}

func TestStrictFailsAShutdownThatHangs(t *testing.T) {
	for _, test := range []struct {
		faults string
		want   string // when it is reported
	}{
		{"{kind: restart, target: a, at: 1s}", "at 31.000 s"},
		{"{kind: restart, target: a, at: 1s}, {kind: pause, target: b, at: 2s, for: 1s}", "!at 31.000 s"}, // only at the end of the run
	} {
		r := runWritten(t, relayName("strict"), "duration: 4s, faults: ["+test.faults+"]")
		checkText(t, "the problem with "+test.faults, r.Problem, harness.KindShutdownHangs, test.want)
	}
}

// restartAfterRest returns a case in which the last fault ends the process that has leaked.
func restartAfterRest() string {
	var faults strings.Builder
	for i := range 30 {
		fmt.Fprintf(&faults, "{kind: reset, target: a, at: %dms}, ", 5000+500*i)
	}
	return "duration: 202s, every: 1s, clients: 1, many_outages: true, faults: [" + faults.String() + "{kind: kill, target: a, at: 200s, for: 1s}]"
}
