package harness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/detrt/deadlock"
	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

// reportSlowStop handles a process that still runs some time after it was told to stop. A long drain is legitimate, so that is a
// caveat. It fails a Strict run, unless the process may have waited for the end of a fault, or for a process that has gone.
func (r *run) reportSlowStop(n *sim.Node, waited time.Duration) {
	isImpatient := waited < nemesis.StopTimeout // an action may have a timeout of its own
	if isImpatient || !slices.Contains(r.system.ownProcesses(), n.Name()) {
		return
	}
	calm := r.calmBeside(n.Name())
	if calm < min(r.system.Settle, waited) {
		return
	}
	text := fmt.Sprintf("%s: %s still runs at %.3f s, %v after it was told to stop%s",
		KindShutdownHangs, n.Name(), r.world.Now().Seconds(), waited, describeWaits(n.Runtime().Waiters()))
	isDown := func(name string) bool { return !r.world.Node(name).Running() }
	hasExcuse := calm < waited || slices.ContainsFunc(r.system.processes(), isDown)
	switch {
	case r.system.Strict && !hasExcuse:
		r.addGap(exercise.Failure, "%s", text)
	case !r.system.accepts(text):
		r.addCaveat("%s", text)
	}
}

// calmBeside returns the time for which no fault has been active, other than graceful stops of a process.
func (r *run) calmBeside(process string) time.Duration {
	now, calm := r.world.Now(), never
	for _, f := range r.nemesis.Log() {
		if !f.Effects.Any(nemesis.ShutsDown) || !slices.Contains(f.Nodes, process) {
			calm = min(calm, now-cmp.Or(f.Until, now))
		}
	}
	return calm
}

// describeWaits returns a line for each place at which goroutines wait in a program's own code. The oldest come first, since
// the main goroutine usually leads the shutdown.
func describeWaits(waiters []detrt.Waiter) string {
	const maxPlaces = 10
	slices.SortFunc(waiters, func(a, b detrt.Waiter) int { return cmp.Compare(a.ID, b.ID) })
	var places []detrt.Site
	var b strings.Builder
	for _, w := range waiters {
		if w.Site.File == "" || slices.Contains(places, w.Site) {
			continue
		}
		if places = append(places, w.Site); len(places) <= maxPlaces {
			b.WriteString("\n  " + deadlock.Describe(w))
		}
	}
	if more := len(places) - maxPlaces; more > 0 {
		fmt.Fprintf(&b, "\n  further places at which goroutines wait: %d", more)
	}
	return b.String()
}
