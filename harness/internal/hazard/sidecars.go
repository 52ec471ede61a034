package hazard

import (
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/nemesis"
)

// sidecarFault returns a fault that ends or pauses one sidecar from time to time.
func (g Generator) sidecarFault(r *rand.Rand) (nemesis.Fault, bool) {
	targets := g.System.targetedSidecars()
	f, ok := g.periodic(r, "kill", "kill", "restart", "restart", "pause", nemesis.Upgrade, nemesis.Downgrade)
	if !ok || len(targets) == 0 {
		return f, false
	}
	f.Target = pick(r, targets...)
	return f, true
}

// maybeHangSidecar turns a third of the long outages into a pause of a sidecar. A sidecar that is down gives its node
// errors, which programs expect. One that hangs gives it nothing.
func (g Generator) maybeHangSidecar(r *rand.Rand, outage nemesis.Fault) nemesis.Fault {
	targets := g.System.targetedSidecars()
	allowed := g.Bounds.includes(SidecarFaults) && slices.Contains(g.System.Faults.Kinds, "pause")
	if !allowed || len(targets) == 0 || r.IntN(3) > 0 {
		return outage
	}
	return nemesis.Fault{Kind: "pause", Target: pick(r, targets...), At: outage.At, For: outage.For}
}

// hangSidecarsInTurn returns a fault that pauses one sidecar after another for the outage that ends a session, or nil. A random
// outage rarely hits the agent of a lock's holder, and other faults then mostly restart one of the two.
func (g Generator) hangSidecarsInTurn() []nemesis.Fault {
	sidecars := g.System.targetedSidecars()
	if len(sidecars) < 2 || !g.Bounds.includes(SidecarFaults) {
		return nil
	}
	times := turnTimes{at: nemesis.Earliest(g.End), length: min(g.System.SessionOutage, g.End/2)}
	lastStart := g.End - times.length
	times.step = ((lastStart - times.at) / time.Duration(len(sidecars)-1)).Truncate(time.Millisecond)
	return g.inTurn(sidecars, times, "pause")
}

// targetedSidecars returns the sidecars that Faults.Targets names, and those of the nodes that it can hit.
func (s System) targetedSidecars() (names []string) {
	scopes := s.targetScopes()
	for _, sidecar := range s.Sidecars {
		covers := func(scope string) bool { return scope == sidecar.Name || s.canHit(scope, sidecar.Node) }
		if slices.ContainsFunc(scopes, covers) {
			names = append(names, sidecar.Name)
		}
	}
	return names
}

func (s System) isSidecarFault(f nemesis.Fault) bool { return s.isSidecar(f.Target) }
