package main

import (
	"slices"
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
	// Badger does not sync the parent of the directory that it creates.
	s.Disk = simdisk.Options{Ordered: true}
	// If a sync of its MANIFEST fails, Badger 4.9.6 deletes a table that the MANIFEST still lists, and the database
	// cannot be opened again.
	s.Faults.Kinds = slices.DeleteFunc(nemesis.DefaultMix().Kinds, func(kind string) bool { return kind == "disk-error" })
	s.Accept = []harness.Accepted{{
		Kind: harness.KindPanic, Text: "(SIGBUS): no space on the disk",
		Reason: "Badger writes through mappings of sparse files, and so crashes on a full disk",
	}, {
		Kind: harness.KindExit, Text: "err: Create a new file",
		Reason: "Badger truncates a file before it removes it, and fails to open once if a crash leaves the empty file",
	}}
	strict := harness.System{Workload: transactions(), Disk: s.Disk, Faults: s.Faults, Accept: s.Accept}
	lenient := strict
	lenient.Accept = append(slices.Clone(s.Accept), harness.Accepted{
		Kind: harness.KindPhantom, Reason: "Badger guards only the keys that an iterator has returned",
	})
	return harness.Systems{"badger": s, "transactions": lenient, "phantoms": strict}
}

func TestStoredValuesAreNotLost(t *testing.T) { client.Holds(t, systems(), "badger", 10) }

func TestTransactionsHaveOnlyPhantoms(t *testing.T) { client.Holds(t, systems(), "transactions", 10) }

// The bug is described in docs/results/bugs-found.md.
func TestPhantomIsFound(t *testing.T) {
	f, err := systems().Find(t.Context(), "phantoms", harness.Search{})
	if err != nil || f == nil || f.Kind != harness.KindPhantom {
		t.Fatalf("Find() = %v, %v; want a phantom", f, err)
	}
	t.Log(f)
}
