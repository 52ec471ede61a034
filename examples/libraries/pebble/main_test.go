package main

import (
	"testing"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	s := client.Independent([]string{"a", "b"}, func(string) sim.Main { return sim.Main{Func: main, Dir: "/data"} })
	// Pebble creates the marker of a new MANIFEST before it has synced the directory that holds both.
	s.Disk = simdisk.Options{Ordered: true}
	s.Accept = []harness.Accepted{{
		Kind: harness.KindPanic, Text: "sync values: input/output error",
		Reason: "Pebble panics on purpose if it cannot sync its directory",
	}}
	return harness.Systems{"pebble": s}
}

func TestStoredValuesAreNotLost(t *testing.T) { client.Holds(t, systems(), "pebble", 10) }
