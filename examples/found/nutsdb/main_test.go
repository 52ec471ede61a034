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
	// No full disks or power failures: they cause unrelated failures, even in the release that fixes the bug.
	s.Faults = nemesis.Mix{Kinds: []string{"kill", "restart"}, Percent: 100, Triggered: 50}
	return harness.Systems{"nutsdb": s}
}

// The bug is described in docs/results/bugs-found.md.
func TestBug(t *testing.T) { client.Finds(t, systems(), "nutsdb") }
