package detrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_heap.go.txt
var runtimeHeap string

// heap has the patches that give a run its own part of the heap, so that objects have the same
// addresses in each run of a seed. This matters because programs print, sort and hash addresses.
var heap = []overlay.Patch{{
	Name: "heap",
	Why:  "the functions that begin the run's part of the heap and recognize addresses below it",
	File: "runtime/tribune_heap.go",
	New:  runtimeHeap,
}, {
	Name: "heap-pages",
	Why:  "pages that were allocated before the run would be allocated again",
	File: "runtime/mheap.go",
	Old: `	h.pages.free(s.base(), s.npages)
`,
	New: `	if !simBelowRunHeap(s.base()) {
		h.pages.free(s.base(), s.npages)
	}
`,
}, {
	Name: "heap-objects",
	Why:  "the memory of objects from before the run would be allocated again",
	File: "runtime/mgcsweep.go",
	Old:  "			if nalloc == s.nelems {\n",
	New:  "			if nalloc == s.nelems || simBelowRunHeap(s.base()) {\n",
}, {
	Name: "heap-stacks",
	Why:  "stacks from before the run would be allocated again",
	File: "runtime/stack.go",
	Old: `func stackfree(stk stack) {
`,
	New: `func stackfree(stk stack) {
	if simBelowRunHeap(stk.lo) {
		return
	}
`,
}, {
	Name: "heap-buffers",
	Why: "the garbage collector would free its work buffers and allocate new ones in the run's part of the heap; " +
		"their number depends on objects from before the run",
	File: "runtime/mgcwork.go",
	Old:  "	if gcphase != _GCoff || work.wbufSpans.free.isEmpty() {\n",
	New:  "	if simOn || gcphase != _GCoff || work.wbufSpans.free.isEmpty() {\n",
}}

//go:embed runtime_identity.go.txt
var runtimeIdentity string

// identities has the patches that give an object an identity: a deterministic number that replaces its address in
// the hash of a map key. The patch identity-hash of each Go release uses it.
var identities = []overlay.Patch{{
	Name: "identity",
	Why:  "the functions that the other identity patches call",
	File: "runtime/tribune_identity.go",
	New:  runtimeIdentity,
}, {
	Name: "identity-field",
	Why:  "a span has the identities of its objects",
	File: "runtime/mheap.go",
	Old:  "	pinnerBits *gcBits // bitmap for pinned objects; accessed atomically\n",
	New:  "	pinnerBits *gcBits // bitmap for pinned objects; accessed atomically\n	simIdentities *gcBits\n",
}, {
	Name: "identity-free",
	Why:  "live objects would lose their identities, and new objects get the identities of freed ones",
	File: "runtime/mgcsweep.go",
	Old:  "	if s.pinnerBits != nil {\n",
	New:  "	s.simSweep()\n	if s.pinnerBits != nil {\n",
}}
