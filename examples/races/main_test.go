//go:build race

package main

import (
	"strings"
	"testing"

	"tribune/examples/values/client"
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
	s := client.Independent([]string{"a", "b"}, func(string) sim.Main {
		return sim.Main{Func: main, Args: []string{"-bug=" + bug}}
	})
	s.Check = func([]linearizability.Op) string { return "" } // no linearizability check: a restart loses the values
	s.State = func(string) harness.State {
		if contentType.Load() == nil {
			return harness.State{}
		}
		return harness.State{Role: "serving"}
	}
	return s
}

func TestCorrectProgramHasNoRace(t *testing.T) { client.Holds(t, systems(), "correct", 5) }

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
