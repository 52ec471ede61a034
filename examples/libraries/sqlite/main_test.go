package main

import (
	"testing"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	all := harness.Systems{}
	for _, mode := range []string{"delete", "wal"} {
		all[mode] = client.Independent([]string{"a", "b"}, func(string) sim.Main {
			return sim.Main{Func: main, Args: []string{"-journal", mode}, Dir: "/data"}
		})
	}
	return all
}

func TestStoredValuesAreNotLost(t *testing.T) {
	for name := range systems() {
		t.Run(name, func(t *testing.T) { client.Holds(t, systems(), name, 10) })
	}
}
