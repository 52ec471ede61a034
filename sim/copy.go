package sim

import (
	"cmp"
	"time"
)

// LastPulseBefore reports whether the next call of Options.Sample after the current one is due at the time at or later.
//
// A pulse is a good moment to copy the process of a world. The next pulse is always in the event queue, so until then
// no later event has had any effect, not even on the timer of the queue.
func (w *World) LastPulseBefore(at time.Duration) bool {
	return w.Now()+cmp.Or(w.options.Pulse, tickInterval) >= at
}

// Resume prepares a world in a new copy of its process (detrt.Fork). Call it within Options.Sample. It replaces
// Options.Stop and Options.Branches, which must be unchanged up to now. The run then continues as if it had begun with
// them. If Resume returns an error, the copy is of no use.
func (w *World) Resume(branches []Branch, stop *Stop) error {
	for _, n := range w.Nodes() {
		if p := n.running(); p != nil {
			if err := p.kernel.Unshare(); err != nil {
				return err
			}
		}
	}
	w.options.Branches, w.options.Stop = branches, stop
	w.scheduleBranches(w.Now() + 1)
	return nil
}
