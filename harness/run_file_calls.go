package harness

import (
	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/detrt/callstack"
	"tribune/sim/simdisk"
)

// observeFileCalls fills in r.result.FileCalls, from which a search plans its FirstStarts. That needs a run without faults.
func (r *run) observeFileCalls() {
	if len(r.c.Faults) > 0 {
		return
	}
	var log hazard.CallLog
	r.world.ObserveDisks(func(n *sim.Node, o simdisk.Operation) <-chan struct{} {
		if n.Running() && log.Wants(o) {
			log.Add(o, callstack.Capture(), r.world.Now())
			r.result.FileCalls = log.Calls
		}
		return nil
	})
}
