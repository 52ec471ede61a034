package harness

import (
	"context"
	"slices"
	"sync"
	"time"

	"tribune/sim"
	"tribune/sim/runs"
	"tribune/sim/simdisk"
)

// Faults of the disk can show nothing about a program that keeps its data in memory, but would take a third of its bursts.
// So a search first finds out whether the program writes files.

// observeWrites keeps r.result.WroteFile up to date.
func (r *run) observeWrites() {
	r.world.ObserveDisks(func(n *sim.Node, _ simdisk.Operation) <-chan struct{} {
		r.result.WroteFile = r.result.WroteFile || slices.Contains(r.system.processes(), n.Name())
		return nil
	})
}

// withoutDiskFaults returns s without the kinds of faults that need a program that writes.
func (s System) withoutDiskFaults() System {
	topology := s.topology()
	s.Faults.Kinds = slices.DeleteFunc(slices.Clone(s.Faults.Kinds), func(kind string) bool { return topology.ClassOf(kind) == "disk" })
	return s
}

// writesFiles reports whether a system changes a disk in one of a few runs. Most do so at their start, so the first run is short.
// The others have faults, since a program may write only when a peer is away.
func (all Systems) writesFiles(ctx context.Context, name string, s System, b Bounds) bool {
	const runsWithFaults = 2
	short := Case{System: name, Seed: 1}
	short.Duration.Duration, short.Every.Duration = time.Second, 10*s.Every
	cases := []Case{short}
	for seed := uint64(1); seed <= runsWithFaults; seed++ {
		faults := newFaultGenerator(s.withoutDiskFaults(), b, s.Duration).Fresh(seed)
		cases = append(cases, Case{System: name, Seed: seed, Faults: faults, generated: true})
	}
	return slices.ContainsFunc(cases, func(c Case) bool {
		r, err := all.runWithRetry(ctx, c, runs.Options{})
		return err != nil || r.observed.WroteFile // an error proves nothing
	})
}

// hasDiskFaults returns a function that reports whether the cases of a search have the system's faults of the disk. Those that the
// user has asked for always stay.
func (all Systems) hasDiskFaults(ctx context.Context, name string, s System, o Search) func() bool {
	return sync.OnceValue(func() bool {
		given := all[name].Faults
		if given.Kinds != nil || given.DiskOperations != nil || all.writesFiles(ctx, name, s, o.Bounds) {
			return true
		}
		if o.Logf != nil {
			o.Logf("%s: the program has written no file, so only the cases with a load have faults of the disk, unless Faults.Kinds lists them", name)
		}
		return false
	})
}
