package sim

import (
	"fmt"
	"slices"
	"time"

	"tribune/sim/detrt"
	"tribune/sim/detrt/deadlock"
)

// Deadlocks describes the goroutines that are stuck on a lock, or were when their process ended: who waits where, and
// who took the lock at which line. Each description begins with the name of the node. Call it on a goroutine of the world.
func (w *World) Deadlocks() []string {
	all := slices.Clone(w.deadlocks)
	for _, n := range w.Nodes() {
		if p := n.running(); p != nil {
			all = append(all, n.deadlocks(p)...)
		}
	}
	return all
}

func (n *Node) deadlocks(p *process) (all []string) {
	if _, panicked := p.runtime.Panicked(); panicked || p.pauses > 0 {
		return nil // no holder has had a chance to continue
	}
	detrt.OutOfBand(func() {
		for _, f := range deadlock.Find(p.runtime.Waiters(), nil) {
			all = append(all, fmt.Sprintf("%s at %v: %v", n.name, n.world.Now().Round(time.Millisecond), f))
		}
	})
	return all
}

// Runtime returns the runtime's view of the node's process, or nil if it runs none.
func (n *Node) Runtime() *detrt.Node {
	if p := n.running(); p != nil {
		return p.runtime
	}
	return nil
}
