package main

import (
	"testing"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	return harness.Systems{"pebble": client.Independent([]string{"a", "b"},
		func(string) sim.Main { return sim.Main{Func: main, Dir: "/data"} })}
}

func TestStoredValuesAreNotLost(t *testing.T) { client.Holds(t, systems(), "pebble", 10) }
