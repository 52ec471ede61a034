//go:build tribune_sim

package detrt

import (
	"strings"
	"time"
	"unsafe"
)

// simSite and simWaiter are the types of the runtime.
type (
	simSite   struct{ pc, inner uintptr }
	simWaiter struct {
		goid           uint64
		origin         uintptr
		site           simSite
		label, reason  string
		idle           time.Duration
		lock           uintptr
		library, sends bool
	}
)

//go:linkname simResolve runtime.simResolve
func simResolve(pc uintptr) (code uint8, function, callee, file string, line int)

//go:linkname simWaiters runtime.simWaiters
func simWaiters(node unsafe.Pointer) []simWaiter

//go:linkname simEachHolder runtime.simEachHolder
func simEachHolder(lock uintptr, f func(goid uint64, origin uintptr, site simSite, shared bool))

//go:linkname simNodeHasTimers runtime.simNodeHasTimers
func simNodeHasTimers(node unsafe.Pointer) bool

//go:linkname simUnreachable runtime.simUnreachable
func simUnreachable(node unsafe.Pointer) []uint64

func (s simSite) resolve() Site {
	_, _, callee, file, line := simResolve(s.pc)
	if callee == "" {
		_, callee, _, _, _ = simResolve(s.inner)
	}
	return Site{file, line, strings.Replace(callee, "sync/atomic.sim", "sync/atomic.", 1)}
}

func goroutine(id uint64, origin uintptr) Goroutine {
	return Goroutine{id, simSite{pc: origin}.resolve()}
}

// Waiters describes the node's goroutines.
func (n *Node) Waiters() (all []Waiter) {
	for _, raw := range simWaiters(n.tag) {
		w := Waiter{
			Goroutine: goroutine(raw.goid, raw.origin), Label: raw.label, Reason: strings.TrimSuffix(raw.reason, " (durable)"),
			Site: raw.site.resolve(), Library: raw.library, Sends: raw.sends, Idle: raw.idle,
		}
		if strings.Contains(w.Reason, "Mutex") {
			// A writer waits for other writers in sync.Mutex.Lock, and then for the readers.
			forReaders := w.Reason == "sync.RWMutex.Lock"
			simEachHolder(raw.lock, func(id uint64, origin uintptr, site simSite, shared bool) {
				if shared == forReaders {
					w.Holders = append(w.Holders, Holder{goroutine(id, origin), site.resolve()})
				}
			})
		}
		all = append(all, w)
	}
	return all
}

// HasTimers reports whether a timer will start or wake a goroutine of the node.
func (n *Node) HasTimers() bool { return simNodeHasTimers(n.tag) }

// Unreachable returns the IDs of the node's goroutines that can never continue, because no goroutine that can, no
// timer and no package-level variable refers to what they wait for. It takes a garbage collection.
func (n *Node) Unreachable() []uint64 { return simUnreachable(n.tag) }
