package workload

import (
	"fmt"
	"slices"
	"time"

	"tribune/scenarios/spec/faults"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// defaultLockDelay is the lock-delay of a session that sets none. It is the time that a holder has to learn of its loss.
const defaultLockDelay = 15 * time.Second

// slots is a lock, or a semaphore with several slots.
type slots struct {
	name        string
	limit       int
	holders     []*tenure     // in the order in which they began
	lastRelease time.Duration // when the last release returned; 0 if there was none, or all slots were held since
	recovered   bool          // the faults have ended, and every program has had a slot since
}

// A tenure is the time for which a client works as the holder of a slot.
type tenure struct {
	*route
	isCommand bool // the client is the child of `tribune lock`, and not a user of Consul's Go client
	start     time.Duration
}

func (h *tenure) String() string {
	if h.isCommand {
		return fmt.Sprintf("%s (tribune lock, at %s)", h.node, h.agent)
	}
	return fmt.Sprintf("%s (the Go client, at %s)", h.node, h.agent)
}

// recordAcquire records that a client has acquired a slot for which it began to wait at waitStart. Once s.recovered
// is set, it reports a slot that was free for too long, and more holders than slots. Faults can cause both: for
// example, a semaphore has no lock-delay. For locks during the faults, see recordStop.
func (w *programs) recordAcquire(s *slots, h *tenure, waitStart time.Duration) {
	h.start = w.World.Now()
	s.holders = append(s.holders, h)
	held := len(s.holders)
	w.World.Recordf(trace.Op, h.node, "", "%s: taken by %v, %d held", s.name, h, held)
	if s.recovered && held > s.limit {
		invariant.Slots.Violate(w.World, "%s acquired the %s, which now has %d holders, want at most %d",
			h.node, s.name, held, s.limit)
	}
	if free := h.start - max(s.lastRelease, waitStart); s.recovered && s.lastRelease > 0 && free > wakeLimit {
		invariant.WakeUpOfLock.Violate(w.World, "%s waited for the %s, which was free for %v", h.node, s.name, free)
	}
	if held >= s.limit {
		s.lastRelease = 0
	}
}

// recordStop records that a holder has finished, or has been told to stop. For a lock, it reports each other holder that
// has worked at the same time.
func (w *programs) recordStop(s *slots, h *tenure) {
	s.holders = slices.DeleteFunc(s.holders, func(other *tenure) bool { return other == h })
	w.World.Recordf(trace.Op, h.node, "", "%s: stopped working, %d held", s.name, len(s.holders))
	if s.limit > 1 || s.recovered {
		return
	}
	for _, other := range s.holders {
		if other.start < h.start {
			w.checkOverlap(s, other, h)
		} else {
			w.checkOverlap(s, h, other)
		}
	}
}

// checkOverlap reports two holders of a lock that have both worked until now. The second may be the one without the
// lock, if the response to its acquisition was late.
func (w *programs) checkOverlap(s *slots, first, second *tenure) {
	overlap := w.World.Now() - second.start
	explained := w.clockError(first, second) + max(first.delayBefore(second), second.delayBefore(first))
	if overlap <= explained || w.mayMissStart(first, second) || w.mayMissStart(second, first) {
		return
	}
	invariant.Slots.Violate(w.World, "the %s had two holders for %v: %v since %.1f s, and %v since %.1f s",
		s.name, overlap.Round(time.Millisecond), first, first.start.Seconds(), second, second.start.Seconds())
}

// clockError returns the overlap that the rates of the clocks explain. The leader has counted the lock-delay until the second
// start. The first holder counts it until now, or its agent does, from an age that a server may have told.
func (w *programs) clockError(first, second *tenure) time.Duration {
	servers := w.Plan.ServerNames()
	ofHolder := w.Cluster.Clocks(slices.Concat(servers, []string{first.node, first.agent})...)
	ofLeader := w.Cluster.Clocks(servers...)
	return ofHolder.Longest(defaultLockDelay, w.World.Now()) - ofLeader.Shortest(defaultLockDelay, second.start)
}

// delayBefore returns for how long the link to its agent may have kept a holder from learning of a rival.
func (h *tenure) delayBefore(rival *tenure) time.Duration {
	if h.isCommand {
		return 0 // it has a timer of its own
	}
	return h.delaySince(rival.start - defaultLockDelay)
}

// mayMissStart reports whether a holder met one of the limits in docs/agent/services.md, "Sessions and locks", during the
// lock-delay before a rival's start.
func (w *programs) mayMissStart(h, rival *tenure) bool {
	from := max(rival.start-defaultLockDelay, 0)
	// The Go client has no timer of its own, so it learns nothing from an agent that is silent.
	needsAgent := !h.isCommand
	// A connection can stay silent for minutes after the fault that broke it, as when its address is gone for good.
	connectedFrom := min(h.start, from)
	for _, f := range w.Cluster.Nemesis.Log() {
		hitsHolder := slices.Contains(f.Nodes, h.node)
		hitsAgent := needsAgent && slices.Contains(f.Nodes, h.agent)
		excuses := false
		switch {
		case f.At > rival.start:
		case f.Effects.Any(nemesis.PausesProcess | nemesis.DeniesDescriptors):
			excuses = (hitsHolder || hitsAgent) && base.LastedUntil(f, from)
		case f.Kind == "power" || f.Kind == faults.Replace:
			excuses = hitsAgent && base.LastedUntil(f, connectedFrom)
		}
		if excuses {
			return true
		}
	}
	return needsAgent && h.brokenAt > connectedFrom
}

// recordRelease records the response to the release of a slot.
func (w *programs) recordRelease(s *slots, program string, err error) {
	s.lastRelease = w.World.Now()
	w.World.Recordf(trace.Op, program, "", "%s: release returned, %d held: %v", s.name, len(s.holders), err)
}
