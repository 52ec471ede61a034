package hazard

import (
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/nemesis"
)

// This file has the plans of the cases that follow ordinary ones. Each returns no fault if the system's faults rule it out.

// MissingName returns an outage of one node, in which the others cannot resolve its name. The nodes take turns. In every second
// turn of a node all nodes restart meanwhile, since many programs resolve a name only once.
func (g Generator) MissingName(r *rand.Rand, turn int) []nemesis.Fault {
	const (
		length = 6 * time.Second // package net rereads /etc/hosts after 5 s
		// That cache may also prolong the outage, and a backoff may double it.
		recovery = 2 * (length + 5*time.Second)
	)
	nodes, at := g.System.ownHittableNodes(), nemesis.Earliest(g.End)
	hasPeers := len(g.System.OwnNodes) > 1
	if len(nodes) == 0 || !hasPeers || !g.allowsLongOutages() || at+recovery > g.End {
		return nil
	}
	slices.Reverse(nodes) // what the others depend on tends to come last
	position, round := turn%len(nodes), turn/len(nodes)
	node := nodes[position]
	faults := g.inTurn([]string{node}, turnTimes{at: at, length: length}, restartKinds(r)...)
	if len(faults) == 0 {
		return nil
	}
	faults = append(faults, nemesis.Fault{Kind: nemesis.NoName, Target: node, At: faults[0].At, For: faults[0].For})
	if (position+round)%2 == 1 {
		faults = append(faults, g.restartTogether(at+time.Second, restartKinds(r))...)
	}
	return faults
}

// ownHittableNodes returns the hittableNodes that are not servers of a Tribune cluster.
func (s System) ownHittableNodes() []string {
	return slices.DeleteFunc(s.hittableNodes(), func(node string) bool { return !slices.Contains(s.OwnNodes, node) })
}

// Restarts returns a few brief restarts of each node, spread over the fault phase.
func (g Generator) Restarts(r *rand.Rand) []nemesis.Fault {
	const rounds = 4
	nodes, at := g.System.ownHittableNodes(), nemesis.Earliest(g.End)
	period := ((g.End - at) / rounds).Round(time.Millisecond)
	step := (period / time.Duration(max(len(nodes), 1))).Round(time.Millisecond)
	faults := g.inTurn(nodes, turnTimes{at: at, length: min(briefOutage, step/2), step: step}, restartKinds(r)...)
	for i := range faults {
		faults[i].Every.Duration = period
	}
	return faults
}

// The plan of ManyOutages.
const (
	outagesOfAKind = 25 // more than a run needs to warn of a leak
	outagePeriod   = 2 * time.Second
	outagesBegin   = 5 * time.Second
	// RestAfterOutages outlasts a backoff that has grown throughout the outages, and then a minute in which a connection can
	// prove stable.
	RestAfterOutages = 3 * time.Minute
	// ManyOutagesWithRest is the length of the longest such fault phase.
	ManyOutagesWithRest = outagesBegin + 2*outagesOfAKind*outagePeriod + RestAfterOutages
	// manyOutagesTurns is the number of turns in a default search. No node has more than one of them.
	manyOutagesTurns = 5
)

// HasManyOutages reports whether ManyOutages has a plan for a turn.
func (g Generator) HasManyOutages(turn int) bool {
	isBounded := !g.Bounds.includes(LongOutages) || g.Bounds.Outage[1] > 0 // for a slow starter, they are one long outage
	return !isBounded && len(g.outageKinds()) > 0 && turn%manyOutagesTurns < len(g.System.ownHittableNodes())
}

// outageKinds returns the kinds of ManyOutages. Restarts matter only to the other nodes. They come first, since they also end
// the leaks of the node itself.
func (g Generator) outageKinds() (kinds []string) {
	has := func(kind string) bool { return slices.Contains(g.System.Faults.Kinds, kind) }
	restarts := []string{"kill", "restart", "power"}
	if i := slices.IndexFunc(restarts, has); i >= 0 && len(g.System.Nodes) > 1 {
		kinds = append(kinds, restarts[i])
	}
	if has("reset") {
		kinds = append(kinds, "reset")
	}
	return kinds
}

// ManyOutages returns brief outages of one node, a few seconds apart, and the end of their fault phase. With rests, one more
// follows much later. HasManyOutages must be true.
func (g Generator) ManyOutages(turn int, rests bool) (faults []nemesis.Fault, end time.Duration) {
	nodes := g.System.ownHittableNodes()
	node := nodes[turn%len(nodes)]
	end = outagesBegin
	add := func(kind string) {
		f := nemesis.Fault{Kind: kind, Target: node}
		f.At.Duration = end
		if kind != "reset" {
			f.For.Duration = briefOutage
		}
		faults = append(faults, f)
		end += outagePeriod
	}
	for _, kind := range g.outageKinds() {
		for range outagesOfAKind {
			add(kind)
		}
	}
	if rests {
		end += RestAfterOutages - outagePeriod
		add(g.outageKinds()[0])
	}
	return faults, end
}

// Cuts returns a fault that ends connections within messages, from the first burst until the last, which sees the damage.
func (g Generator) Cuts(r *rand.Rand, firstBurst time.Duration) []nemesis.Fault {
	const lowestPercent, highestPercent = 5, 20
	f, ok := g.once(r, "reset") // a cut is a reset at a certain moment
	if !ok {
		return nil
	}
	f.Kind = nemesis.Cut
	f.At.Duration, f.For.Duration = firstBurst, g.lastBurst()-firstBurst
	f.Rate = float64(nemesis.Uniform(r, lowestPercent, highestPercent)) / 100
	if !g.System.isNodeOrRole(f.Target) {
		f.Target = "all"
	}
	return []nemesis.Fault{f}
}

// FailedSyncs returns errors of syncs, each followed by a power failure. They find a program that repeats a sync, and trusts the
// second. The errors of failedCalls seldom do: they prefer rare calls, and a sync is a frequent one.
func (g Generator) FailedSyncs(r *rand.Rand, firstBurst time.Duration) []nemesis.Fault {
	const rate = 0.3 // most second attempts succeed
	operations := g.System.Faults.DiskOperations
	f, ok := g.once(r, nemesis.DiskError)
	if !ok || len(operations) > 0 && !slices.Contains(operations, nemesis.DiskSync) {
		return nil
	}
	f.At.Duration, f.For.Duration = firstBurst, g.lastBurst()-firstBurst
	f.Operation, f.Rate = nemesis.DiskSync, rate
	power := g.powerAfterErrors(r, Bursts{First: firstBurst})
	if len(power) == 0 {
		return nil
	}
	return g.Effective(append([]nemesis.Fault{f}, power...))
}
