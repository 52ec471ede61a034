package nemesis

import (
	"fmt"
	"maps"
	"slices"
)

// Replan replaces the injections of Arm and Schedule during a run, by others that would have given the same run so far.
// The run then continues as if it had begun with them. Call it within sim.Options.Sample.
//
// A trigger may compare a file with its earlier content. For a new fault with such a trigger, the recorder provides
// that content, so it must have been attached; otherwise Replan returns an error, and the run is of no further use.
func (n *Nemesis) Replan(injections []Injection, r *Recorder) error {
	n.schedule(injections, n.world.Now()+1)
	for _, m := range n.triggers.arm(injections) {
		if m.watch.changed == nil {
			continue
		}
		name := m.watch.trigger.Name
		i := slices.IndexFunc(r.watches, func(w *Watch) bool { return w.trigger.Name == name })
		if i < 0 || !r.attached {
			return fmt.Errorf("the trigger %s was not watched from the start", name)
		}
		m.watch.last = maps.Clone(r.watches[i].last)
	}
	return nil
}
