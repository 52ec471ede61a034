//go:build race

package main

import (
	"strings"
	"testing"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

// bugs maps each bug to the function in which it omits a lock.
var bugs = map[string]string{"values": "read", "counter": "report", "statistics": "write"}

func systems() harness.Systems {
	all := harness.Systems{"correct": system("")}
	for bug := range bugs {
		all[bug] = system(bug)
	}
	return all
}

func system(bug string) harness.System {
	return harness.System{
		Nodes:    []string{"a", "b"},
		Main:     func(string) sim.Main { return sim.Main{Func: main, Args: []string{"-bug=" + bug}} },
		Workload: harness.HTTP{Port: 8080},
		Keys:     []string{"x"},
		Check:    func([]linearizability.Op) string { return "" }, // no linearizability check: a restart loses the values
		State: func(string) harness.State {
			if contentType.Load() == nil {
				return harness.State{}
			}
			return harness.State{Role: "serving"}
		},
	}
}

func TestCorrectProgramHasNoRace(t *testing.T) {
	systems().Test(t, "correct", harness.Search{Last: 5})
}

func TestRacesAreFound(t *testing.T) {
	for bug, function := range bugs {
		t.Run(bug, func(t *testing.T) {
			_, err := systems().Find(t.Context(), bug, harness.Search{Last: 3, Folder: t.TempDir()})
			for _, want := range []string{"WARNING: DATA RACE", "examples/races." + function + "()", "go test -race -v "} {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("Find() = %v, want an error with %q", err, want)
				}
			}
		})
	}
}
