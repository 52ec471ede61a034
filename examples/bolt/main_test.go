package main

import (
	"os"
	"testing"

	"tribune/harness"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	return harness.Systems{
		"bolt": {
			Nodes:       []string{"a", "b"},
			Main:        func(string) sim.Main { return sim.Main{Func: main, Dir: "/data"} },
			Workload:    harness.HTTP{Port: 8080},
			Consistency: harness.Independent,
		},
		"transactions": {Workload: transactions()},
	}
}

func search(t *testing.T, system string) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	systems().Test(t, system, harness.Search{Last: 3})
}

func TestLongStoredValuesAreNotLost(t *testing.T) { search(t, "bolt") }

func TestLongTransactionsAreSerializable(t *testing.T) { search(t, "transactions") }
