package detrt

import "tribune/sim/detrt/overlay"

// points has the patches that add scheduling points, at which the running goroutine may lose its
// turn even if it does not block.
var points = []overlay.Patch{{
	Name: "point-send",
	Why:  "no schedule would run another goroutine before a send that does not wait",
	File: "runtime/chan.go",
	Old: `func chansend(c *hchan, ep unsafe.Pointer, block bool, callerpc uintptr) bool {
`,
	New: `func chansend(c *hchan, ep unsafe.Pointer, block bool, callerpc uintptr) bool {
	simPoint(uintptr(unsafe.Pointer(c)))
`,
}, {
	Name: "point-receive",
	Why:  "no schedule would run another goroutine before a receive that does not wait",
	File: "runtime/chan.go",
	Old: `	// raceenabled: don't need to check ep, as it is always on the stack
	// or is new memory allocated by reflect.

	if debugChan {
		print("chanrecv`,
	New: `	// raceenabled: don't need to check ep, as it is always on the stack
	// or is new memory allocated by reflect.

	simPoint(uintptr(unsafe.Pointer(c)))
	if debugChan {
		print("chanrecv`,
}, {
	Name: "point-close",
	Why:  "no schedule would run another goroutine before a close",
	File: "runtime/chan.go",
	Old: `		fatal("close of synctest channel from outside bubble")
	}
`,
	New: `		fatal("close of synctest channel from outside bubble")
	}
	simPoint(uintptr(unsafe.Pointer(c)))
`,
}, {
	Name: "point-select",
	Why:  "no schedule would run another goroutine before a select, and so change the cases that are ready",
	File: "runtime/select.go",
	Old: `	gp := getg()
	if debugSelect {
		print("select: `,
	New: `	simPoint(0)
	gp := getg()
	if debugSelect {
		print("select: `,
}, {
	Name: "point-lock",
	Why:  "no schedule would run another goroutine before a Lock that does not wait",
	File: "sync/mutex.go",
	Old: `func (m *Mutex) Lock() {
	m.mu.Lock()
}
`,
	New: `func (m *Mutex) Lock() {
	if simPoints {
		simLocking(simAddress(m))
	}
	m.mu.Lock()
}
`,
}, {
	Name: "point-rlock",
	Why:  "no schedule would run another goroutine before an RLock that does not wait",
	File: "sync/rwmutex.go",
	Old: `func (rw *RWMutex) RLock() {
`,
	New: `func (rw *RWMutex) RLock() {
	if simPoints {
		simLocking(simAddress(rw))
	}
`,
}, {
	Name: "point-link",
	Why:  "gives package sync the runtime's functions",
	File: "sync/runtime.go",
	Old: `// defined in package runtime
`,
	New: `// defined in package runtime

//go:linkname simPoints runtime.simPoints
var simPoints bool

//go:linkname simLocking runtime.simLocking
func simLocking(addr uintptr)

//go:linkname simLocked runtime.simLocked
func simLocked(addr uintptr, shared bool)

//go:linkname simUnlocked runtime.simUnlocked
func simUnlocked(addr uintptr, shared bool)

//go:linkname simBeforeSync runtime.simBeforeSync
func simBeforeSync(addr uintptr)

//go:linkname simBeforeUnlock runtime.simBeforeUnlock
func simBeforeUnlock(addr uintptr)

//go:linkname simAfterSync runtime.simAfterSync
func simAfterSync()

//go:linkname simOnceHasPoints runtime.simOnceHasPoints
func simOnceHasPoints() bool

func simAddress[T any](p *T) uintptr { return uintptr(unsafe.Pointer(p)) }

func simAt[T any](p *T) *T {
	simBeforeSync(uintptr(unsafe.Pointer(p)))
	return p
}

//go:linkname simMask runtime.simMask
func simMask(d int32)

//go:linkname simIsOutOfBand runtime.simIsOutOfBand
func simIsOutOfBand() bool
`,
}, {
	Name: "point-once",
	Why:  "a library's Once may already have run outside the bubble, so running it must not add scheduling points",
	File: "sync/once.go",
	Old: `	o.m.Lock()
`,
	New: `	if !simOnceHasPoints() {
		simMask(1)
		defer simMask(-1)
	}
	o.m.Lock()
`,
}, {
	Name: "point-pool",
	Why:  "a pool may already have been set up outside the bubble, so setting it up must not add a scheduling point",
	File: "sync/pool.go",
	Old: `	allPoolsMu.Lock()
`,
	New: `	allPoolsMu.mu.Lock()
`,
}}
