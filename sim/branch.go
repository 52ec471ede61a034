package sim

import (
	"math/rand/v2"
	"time"

	"tribune/sim/detrt"
	"tribune/sim/event"
	"tribune/sim/trace"
)

// BranchText is the text of the event that marks a [Branch]. Its kind is trace.Fault.
const BranchText = "branch: random streams reseeded"

// Branch is a moment at which a run's random streams are reseeded. Before it, the run is the same as without the
// branch, event by event.
type Branch struct {
	At   time.Duration // must be positive
	Seed uint64        // replaces Options.Seed
}

// scheduleBranches puts the branches from a time on into the event queue. Doing so consumes no random number, so the
// run is unchanged until the first branch.
func (w *World) scheduleBranches(from time.Duration) {
	var items []event.Item
	for _, b := range w.options.Branches {
		items = append(items, event.Item{At: b.At, Do: func() { w.reseed(b.Seed) }})
	}
	w.branches.Set(items, from)
}

// reseed reseeds all random streams. Streams that are created later derive from the new seed too.
func (w *World) reseed(seed uint64) {
	w.Recordf(trace.Fault, "", "", BranchText)
	w.seed.Store(seed)
	detrt.Reseed(seed)
	w.net.Reseed(seed)
	for _, n := range w.Nodes() {
		n.disk.Reseed(seed)
		if p := n.running(); p != nil {
			p.runtime.Reseed(n.processSeed(n.Starts()))
		}
	}
}

// source is the source of a World.Stream. The world keeps no list of its streams, so each source detects a new seed
// itself.
type source struct {
	world  *World
	stream uint64 // hash of the stream's name
	seed   uint64 // current seed of pcg
	pcg    rand.PCG
}

func (w *World) newSource(name string) *source {
	s := &source{world: w, stream: hash(name), seed: w.seed.Load()}
	s.pcg.Seed(s.seed, s.stream)
	return s
}

// Uint64 implements rand.Source.
func (s *source) Uint64() uint64 {
	if seed := s.world.seed.Load(); seed != s.seed {
		s.seed = seed
		s.pcg.Seed(seed, s.stream)
	}
	return s.pcg.Uint64()
}
