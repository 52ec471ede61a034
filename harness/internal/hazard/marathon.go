package hazard

import (
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/nemesis"
)

// Marathon returns the faults of a marathon, whose plan package harness explains. One node goes away when the writes begin, at
// the time leave. Marathons with different turns keep different nodes away.
func (g Generator) Marathon(r *rand.Rand, turn int, leave time.Duration) (faults []nemesis.Fault) {
	const (
		takeovers = 2                // chances for the node that was away
		longest   = 10 * time.Second // of the other outages, which only need an election
	)
	nodes := g.System.hittableNodes()
	if len(nodes) == 0 {
		return nil
	}
	back := (g.End * 2 / 3).Round(time.Second)
	step := max(((g.End - back) / time.Duration((takeovers+1)*len(nodes))).Truncate(time.Second), time.Second)
	times := turnTimes{at: back + step, length: min(step/2, longest), step: step}

	if g.allowsLongOutages() {
		away := (turn + 1) % len(nodes) // not the first node at first, which may be a fixed primary
		outage := turnTimes{at: leave, length: back - leave}
		faults = g.inTurn(nodes[away:away+1], outage, "partition", "pause", "kill")
		// Nodes that converge are compared after the last fault, and a restart might repair them. A durable store needs both tests.
		if g.System.IsEventual || g.System.IsDurable && turn%2 == 1 {
			return faults
		}
		others := slices.Delete(slices.Clone(nodes), away, away+1)
		for range takeovers {
			faults = append(faults, g.inTurn(others, times, "partition", "pause")...)
			times.at += time.Duration(len(others)) * step
		}
	}

	kinds := restartKinds(r)
	if len(nodes) > 1 {
		faults = append(faults, g.inTurn(nodes, times, kinds...)...)
	} else { // a second restart shows what the first has made of the files
		faults = append(faults, g.restartTogether(times.at, kinds)...)
	}
	return append(faults, g.restartTogether(g.End-step, kinds)...)
}
