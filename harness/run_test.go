package harness_test

import (
	"slices"
	"strings"
	"testing"

	"tribune/harness"
	"tribune/linearizability"
)

func TestRunAppliesDefaults(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "right", Seed: 1})
	if err != nil || r.Problem != "" || len(r.History) < 100 || r.Case.Clients != 3 {
		t.Errorf("Run(): %d operations, %d clients, problem %q, %v; want at least 100 operations, 3 clients, no problem",
			len(r.History), r.Case.Clients, r.Problem, err)
	}
}

func TestPanicsAndExitsAreReported(t *testing.T) {
	for system, want := range map[string]string{
		"panics": "a node panics: n at ", "may-panic": "",
		"returns-error": "nothing works: no operation succeeded",
		"exits":         "nothing works: no operation succeeded",
	} {
		r, err := systems().Run(t.Context(), harness.Case{System: system, Seed: 1})
		if err != nil || !strings.HasPrefix(r.Problem, want) || want == "" && r.Problem != "" {
			t.Errorf("Run(%s): problem = %q, %v; want prefix %q (empty: no problem)", system, r.Problem, err, want)
		}
		if len(r.Ends) == 0 || r.Ends[0].Node != "n" {
			t.Errorf("Run(%s): Ends = %+v, want an exit of n", system, r.Ends)
		}
		description := r.Describe()
		if system == "panics" && (!strings.Contains(description, "bug at request 40") ||
			strings.Count(description, "panics: ") > 2 || !strings.Contains(description, "main_test.go")) {
			t.Errorf("Describe() = %q, want the panic and its stack, with 'panics: ' at most twice", description)
		}
	}
}

func TestClientWithLongTimeoutIsNotReportedAsHung(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "never-responds", Seed: 1})
	if err != nil || !strings.HasPrefix(r.Problem, "nothing works") {
		t.Errorf("Run(never-responds): problem = %q, %v; want \"nothing works\" and no error", r.Problem, err)
	}
}

func TestLateHangIsAProblem(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "hangs", Seed: 1})
	if err != nil || !strings.HasPrefix(r.Problem, "nothing works: no operation succeeded") {
		t.Errorf("Run(hangs): problem = %q, %v; want a liveness failure", r.Problem, err)
	}
	if !slices.ContainsFunc(r.History, func(o linearizability.Op) bool { return o.Outcome == linearizability.OK }) {
		t.Error("Run(hangs): no operation succeeded, want some before the program hangs")
	}
}

func TestLoopbackListenerIsReported(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "on-loopback", Seed: 1})
	if err != nil || !strings.Contains(r.Problem, "n listens on 127.0.0.1:1 only, which other machines cannot reach") {
		t.Errorf("Run(on-loopback): problem = %q, %v; want it to name the loopback listener", r.Problem, err)
	}
}
