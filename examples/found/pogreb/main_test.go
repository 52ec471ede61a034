package main

import (
	"testing"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	s := client.Independent([]string{"a", "b"}, func(string) sim.Main { return sim.Main{Func: main, Dir: "/data"} })
	s.Disk = simdisk.Options{Ordered: true}
	// Power failures lose values even in the release that fixes the bug. So does a failed stat of its lock file.
	s.Faults = nemesis.Mix{
		Kinds: []string{"kill", "restart", "disk-error", "disk-full"}, DiskOperations: []string{"sync"},
		Percent: 100, Triggered: 50,
	}
	return harness.Systems{"pogreb": s}
}

// The bug is described in docs/results/bugs-found.md.
func TestBug(t *testing.T) { client.Finds(t, systems(), "pogreb") }
