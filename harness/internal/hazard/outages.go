package hazard

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/nemesis"
)

// outage returns a fault that keeps one node away for long, once.
func (g Generator) outage(r *rand.Rand) (nemesis.Fault, bool) {
	f, ok := g.once(r, "partition", "partition", "partition", "kill", "power", "pause")
	if !ok {
		return f, false
	}
	if !g.System.isNodeOrRole(f.Target) && f.Target != AnyServer {
		f.Target = "random"
	}
	if f.Kind == "partition" {
		if !slices.Contains(g.System.Faults.Shapes, "isolate") {
			return f, false
		}
		f.Shape = "isolate"
	}
	// With exponential backoff, peers may take as long to reconnect as the outage has lasted. By default that time is
	// left before the final operations.
	f.At.Duration = min(f.At.Duration, g.End/3)
	longest := min(g.End/2, (g.End+g.System.Settle-f.At.Duration)/2)
	shortest := longest / 2
	if g.System.hasCluster() {
		shortest = max(shortest, min(g.System.SessionOutage, longest))
	}
	limits := cmp.Or(g.Bounds.Outage, [2]time.Duration{shortest, longest})
	f.For.Duration = nemesis.LogUniform(r, limits[0], limits[1])
	return g.maybeHangSidecar(r, f), true
}

// Cases take turns by their numbers, so that each search has its share of the costly and the planned ones.
const (
	Turns      = 20 // the period
	HeldUpTurn = 16 // the turn of HeldUp
)

// HeldUp returns the faults of some cases of a cluster, and nil for the others: each node in turn is cut off while its disk
// stalls. A leader that is merely cut off soon steps down, but one that waits for its disk may go on answering reads.
// With a Tribune cluster, each sidecar in turn hangs instead.
func (g Generator) HeldUp(number uint64) []nemesis.Fault {
	if number%Turns != HeldUpTurn || !g.AllowsPlans() || !g.allowsLongOutages() {
		return nil
	}
	if g.System.hasCluster() { // each of its cases needs an outage that ends a session
		return g.hangSidecarsInTurn()
	}
	nodes := g.System.hittableNodes()
	if len(nodes) < 2 {
		return nil
	}
	times := turnTimes{at: nemesis.Earliest(g.End)}
	times.step = ((g.End - times.at) / time.Duration(len(nodes))).Round(time.Millisecond)
	times.length = (times.step * 3 / 4).Round(time.Millisecond)
	cut, stall := g.inTurn(nodes, times, "partition"), g.inTurn(nodes, times, "disk-stall")
	if cut == nil || stall == nil {
		return nil
	}
	return append(cut, stall...)
}
