package hazard

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim"
	"tribune/sim/nemesis"
)

// A Generator generates the faults of the cases of one system.
type Generator struct {
	System System
	Bounds Bounds
	End    time.Duration // of the fault phase
}

// Fresh returns the faults of the case with the given number.
func (g Generator) Fresh(number uint64) []nemesis.Fault {
	if faults := g.HeldUp(number); faults != nil {
		return faults
	}
	r, mix := sim.Stream(number, "faults"), g.System.Faults
	hazards := g.hazards(number)
	if g.Bounds.Faults[1] > 0 {
		n := nemesis.Uniform(sim.Stream(number, "draw faults"), g.Bounds.Faults[0], g.Bounds.Faults[1])
		all := append(g.Effective(nemesis.RandomN(r, n, g.End, mix)), hazards...)
		var spare []nemesis.Fault
		if len(all) < n { // some partitions would have had no effect
			spare = g.Effective(nemesis.RandomN(r, n+len(mix.Kinds), g.End, mix))
		}
		return nemesis.Within(r, all, spare, n, n)
	}
	// A node falls behind only while the others make progress, and a crash needs a busy node. Many other faults
	// prevent both.
	if len(hazards) > 0 && g.System.VariesPercent && sim.Stream(number, "whether calm").IntN(3) == 0 {
		mix.Percent /= 5
	}
	return append(g.Effective(nemesis.Random(r, g.End, mix)), hazards...)
}

// Vary returns a variation of faults, which may take some of others. The caller must drop those that the variation has made invalid.
func (g Generator) Vary(r *rand.Rand, number uint64, faults, others []nemesis.Fault) []nemesis.Fault {
	varied := nemesis.Vary(r, faults, others, g.End, g.System.Faults)
	if hazards := g.hazards(number); len(hazards) > 0 && r.IntN(2) == 0 {
		varied = append(varied, hazards[r.IntN(len(hazards))])
	}
	if longest := g.Bounds.Outage[1]; longest > 0 {
		for i := range varied {
			varied[i].For.Duration = min(varied[i].For.Duration, longest)
		}
	}
	for _, h := range g.table() {
		if h.matches != nil {
			varied = atMost(varied, cmp.Or(g.Bounds.most(h.kind), MaxFaults), h.matches)
		}
	}
	return g.Effective(varied)
}

// atMost removes the earliest faults that match, until at most limit of them are left.
func atMost(faults []nemesis.Fault, limit int, matches func(nemesis.Fault) bool) []nemesis.Fault {
	for i, f := range slices.Backward(faults) {
		if !matches(f) {
			continue
		}
		if limit--; limit < 0 {
			faults = slices.Delete(faults, i, i+1)
		}
	}
	return faults
}

// periodic returns a fault without a trigger, of one of the given kinds. It reports false if the system has none of them.
func (g Generator) periodic(r *rand.Rand, kinds ...string) (nemesis.Fault, bool) {
	mix := g.System.Faults
	kinds = slices.DeleteFunc(kinds, func(kind string) bool { return !slices.Contains(mix.Kinds, kind) })
	faults := nemesis.RandomN(r, 1, g.End, nemesis.Mix{Kinds: kinds, Targets: mix.Targets, Shapes: mix.Shapes})
	if len(faults) == 0 {
		return nemesis.Fault{}, false
	}
	return faults[0], true
}

// once is like periodic, but the fault does not repeat.
func (g Generator) once(r *rand.Rand, kinds ...string) (nemesis.Fault, bool) {
	f, ok := g.periodic(r, kinds...)
	f.Every, f.Jitter = nemesis.Duration{}, nemesis.Duration{}
	return f, ok
}

// pick returns one of the choices.
func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }
