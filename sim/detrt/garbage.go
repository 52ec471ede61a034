package detrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_garbage.go.txt
var runtimeGarbage string

// garbage has the patches for garbage collections, finalizers and cleanups. A silent collection is one that the
// growth of the heap starts, and that programs cannot notice.
var garbage = []overlay.Patch{{
	Name: "garbage",
	Why:  "the functions that collect garbage and run finalizers",
	File: "runtime/tribune_garbage.go",
	New:  runtimeGarbage,
}, {
	Name: "garbage-goal",
	Why:  "garbage could use up the memory between two collections of the world",
	File: "runtime/mgc.go",
	Old:  "	case gcTriggerHeap:\n",
	New: `	case gcTriggerHeap:
		if simOn {
			return gcController.heapLive.Load() >= simGarbage.goal
		}
`,
}, {
	Name: "garbage-silent",
	Why:  "a collection within an allocation would give other goroutines a turn",
	File: "runtime/mgc.go",
	Old:  "func gcStart(trigger gcTrigger) {\n",
	New: `func gcStart(trigger gcTrigger) {
	if simOn && trigger.kind == gcTriggerHeap {
		simReclaim()
		return
	}
`,
}, {
	Name: "garbage-pools",
	Why:  "a silent collection would empty each sync.Pool",
	File: "runtime/mgc.go",
	Old:  "	if poolcleanup != nil {\n",
	New:  "	if poolcleanup != nil && !simGarbage.silent {\n",
}, {
	Name: "pool-put",
	Why:  "after OutOfBand a node would reuse an object instead of creating one, which may draw random numbers",
	File: "sync/pool.go",
	Old: `func (p *Pool) Put(x any) {
	if x == nil {
`,
	New: `func (p *Pool) Put(x any) {
	if x == nil || simIsOutOfBand() {
`,
}, {
	Name: "pool-get",
	Why:  "OutOfBand would take objects that a node would otherwise reuse",
	File: "sync/pool.go",
	Old:  "func (p *Pool) Get() any {\n",
	New: `func (p *Pool) Get() any {
	if simIsOutOfBand() {
		if p.New == nil {
			return nil
		}
		return p.New()
	}
`,
}, {
	Name: "garbage-weak",
	Why:  "a silent collection would clear weak pointers",
	File: "runtime/mgcmark.go",
	Old:  "					spw := (*specialWeakHandle)(unsafe.Pointer(sp))\n",
	New:  "					simKeepWeakTarget(s, sp, gcw)\n					spw := (*specialWeakHandle)(unsafe.Pointer(sp))\n",
}, {
	Name: "garbage-finalizer",
	Why:  "a node's finalizer would run outside the simulation, even after the end of its process",
	File: "runtime/mfinal.go",
	Old:  "	createfing()\n\n",
	New:  "	createfing()\n	f.data, nret, fint = simWrapFinalizer(f.data, nret, fint, ot)\n",
}, {
	Name: "garbage-cleanup",
	Why:  "a node's cleanup would run outside the simulation, even after the end of its process",
	File: "runtime/mheap.go",
	Old:  "func addCleanup(p unsafe.Pointer, c cleanupFn) uint64 {\n",
	New:  "func addCleanup(p unsafe.Pointer, c cleanupFn) uint64 {\n	c = simWrapCleanup(c)\n",
}, {
	Name: "garbage-report",
	Why:  "a lack of memory would print the stacks of all goroutines of all nodes",
	File: "runtime/panic.go",
	Old: `	// can be called even when it's unsafe to grow the stack.
	systemstack(func() {
`,
	New: `	// can be called even when it's unsafe to grow the stack.
	systemstack(func() {
		simOutOfMemory(s)
`,
}, {
	Name: "garbage-report-block",
	Why:  "see garbage-report",
	File: "runtime/mheap.go",
	Old:  `			print("runtime: out of memory: cannot allocate "`,
	New:  `			simOutOfMemory("out of memory")` + "\n" + `			print("runtime: out of memory: cannot allocate "`,
}}
