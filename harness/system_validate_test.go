package harness_test

import (
	"strings"
	"testing"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

// invalidSystems returns systems that are configured incorrectly.
func invalidSystems(with func(func(*harness.System)) harness.System) harness.Systems {
	return harness.Systems{
		"empty":           {},
		"duplicate-node":  with(func(s *harness.System) { s.Nodes = []string{"n", "n"} }),
		"reserved-name":   with(func(s *harness.System) { s.Nodes = []string{"client2"} }),
		"unknown-network": with(func(s *harness.System) { s.Network = "wlan" }),
		"unknown-fault":   with(func(s *harness.System) { s.Faults.Kinds = []string{"partitoin"} }),
		"unknown-shape":   with(func(s *harness.System) { s.Faults.Shapes = []string{"round"} }),
		"unknown-target":  with(func(s *harness.System) { s.Faults.Targets = []string{"leader"} }),
		"unknown-serving": with(func(s *harness.System) { s.Serving = []string{"m"} }),
		"serving-twice":   with(func(s *harness.System) { s.Serving = []string{"n", "n"} }),
		"path-alone":      with(func(s *harness.System) { s.Order = map[string]harness.Wait{"n": {Path: "/ready"}} }),
		"unknown-op-kind": with(func(s *harness.System) {
			s.Generate = func(*harness.Client) linearizability.Op { return linearizability.Op{Kind: "take"} }
		}),
		"duplicate-value": with(func(s *harness.System) {
			s.Generate = func(*harness.Client) linearizability.Op {
				return linearizability.Op{Kind: linearizability.Put, Key: "register", Value: "1"}
			}
		}),
	}
}

// A bug in the test must not look like a program without bugs.
func TestInvalidSystemsAreRefused(t *testing.T) {
	for system, want := range map[string]string{
		"rihgt":           `there is no system "rihgt"; there are check-fails, check-panics`,
		"empty":           "it has no Nodes, no Main, no Generate, no Do",
		"duplicate-node":  "two nodes are called n",
		"reserved-name":   "a node cannot be called client2",
		"unknown-network": `no network model is called "wlan"`,
		"unknown-fault":   `no fault is called "partitoin"`, "unknown-shape": `no partition shape is called "round"`,
		"unknown-target":  `there is no server "leader"`,
		"unknown-serving": `System.Serving: there is no node "m"`,
		"serving-twice":   "System.Serving names n twice",
		"path-alone":      `System.Order["n"].Path: "/ready" needs For`,
		"execs":           "node n leaves the simulated world: execve /bin/ls, by syscall.Exec",
		"invalid-utf8":    `and value "\xff`,
		"generate-panics": "client1 exited in Generate or Do: panic: nothing to generate",
		"do-hangs":        "client1 did not return from Generate or Do", "check-panics": "the system's Check panics: cannot count",
		"unknown-op-id":   "the system's Anomalies names operation ",
		"unknown-op-kind": `the kind is "take"`,
		"duplicate-value": "both write register=1",
	} {
		_, err := systems().Find(t.Context(), system, harness.Search{Last: 1})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Find(%s) = %v, want an error containing %q", system, err, want)
		}
	}
}

func TestEmptySearchIsAnError(t *testing.T) {
	if _, err := systems().Find(t.Context(), "right", harness.Search{First: 200, Last: 100}); err == nil ||
		!strings.Contains(err.Error(), "no case from 200 to 100") {
		t.Errorf("Find(First: 200, Last: 100) = %v, want an error about the empty range", err)
	}
}

func TestInvalidCasesAreRefused(t *testing.T) {
	fault := func(f nemesis.Fault) harness.Case {
		return harness.Case{System: "right", Seed: 1, Faults: []nemesis.Fault{f}}
	}
	for want, c := range map[string]harness.Case{
		`did you mean "partition"?`:           fault(nemesis.Fault{Kind: "partitoin"}),
		`fault 1: target: there is no server`: fault(nemesis.Fault{Kind: "kill", Target: "m"}),
		`there is no system "left"`:           {System: "left"},
	} {
		if _, err := systems().Run(t.Context(), c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Run(%+v) = %v, want an error containing %q", c, err, want)
		}
	}
}
