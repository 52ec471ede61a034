package hazard

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"tribune/sim/nemesis"
)

// Some bugs need a sequence of faults that chance hardly ever draws. This file has what the cases with such a plan share.

// AllowsPlans reports whether a case may have faults at fixed times that its bounds do not count.
func (g Generator) AllowsPlans() bool {
	return g.System.allowsFixedTimes() && g.Bounds.Faults[1] == 0 && !g.Bounds.demandsHazard()
}

// allowsLongOutages reports whether a plan may keep a node away for as long as it likes.
func (g Generator) allowsLongOutages() bool {
	return len(g.System.Nodes) > 1 && g.Bounds.includes(LongOutages) && g.Bounds.Outage[1] == 0
}

// hittableNodes returns the nodes that a plan may name. A role among Faults.Targets does not count: the test may spare the
// node that has another role.
func (s System) hittableNodes() (nodes []string) {
	isRole := func(scope string) bool {
		return scope != AnyOwnNode && scope != AnyServer && !s.isProcess(scope)
	}
	scopes := slices.DeleteFunc(s.targetScopes(), isRole)
	for _, node := range s.Nodes {
		if slices.ContainsFunc(scopes, func(scope string) bool { return s.canHit(scope, node) }) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// turnTimes says when a fault hits the first of several nodes, for how long, and how much later it hits the next.
type turnTimes struct{ at, length, step time.Duration }

// inTurn returns a fault that hits one node after another. Its kind is the first of kinds that the system has; if there is none,
// it returns no fault.
func (g Generator) inTurn(nodes []string, times turnTimes, kinds ...string) []nemesis.Fault {
	mix := g.System.Faults
	i := slices.IndexFunc(kinds, func(kind string) bool {
		if kind == "partition" && !slices.Contains(mix.Shapes, "isolate") {
			return false
		}
		return slices.Contains(mix.Kinds, kind)
	})
	if i < 0 || len(nodes) == 0 {
		return nil
	}
	f := nemesis.Fault{Kind: kinds[i], Target: strings.Join(nodes, ", ")}
	f.At.Duration, f.For.Duration = times.at, times.length
	if len(nodes) > 1 {
		f.Stagger.Duration = times.step
	}
	if f.Kind == "partition" {
		f.Shape = "isolate"
	}
	return []nemesis.Fault{f}
}

// briefOutage is shorter than most leases, so that clients can rely on a grant throughout a restart.
const briefOutage = 500 * time.Millisecond

// restartKinds returns the kinds of faults that restart a node, in random order.
func restartKinds(r *rand.Rand) []string {
	kinds := []string{"kill", "power", "restart"}
	r.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	return kinds
}

// restartTogether returns a brief restart of all nodes, after which none can take data from the memory of another. It returns no
// fault if the system's faults hit only one of several nodes at a time.
func (g Generator) restartTogether(at time.Duration, kinds []string) []nemesis.Fault {
	nodes, targets := g.System.hittableNodes(), g.System.Faults.Targets
	hitsSeveral := slices.Contains(targets, "majority") || slices.Contains(targets, "all")
	if len(nodes) > 1 && !hitsSeveral {
		return nil
	}
	return g.inTurn(nodes, turnTimes{at: at, length: briefOutage}, kinds...)
}
