package detrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_vars.go.txt
var runtimeVars string

// variables has the patches for package-level variables. Nodes are goroutines of one process, but
// real processes share no variables. So a node can have its own values (see InitProcess), which
// the runtime swaps in when a goroutine of that node gets its turn.
var variables = []overlay.Patch{{
	Name: "variables",
	Why:  "the functions that exchange variables",
	File: "runtime/tribune_vars.go",
	New:  runtimeVars,
}, {
	Name: "variables-exchange",
	Why:  "all nodes would see the package-level variables that one node writes",
	File: "runtime/proc.go",
	Old: `func execute(gp *g, inheritTime bool) {
	mp := getg().m
`,
	New: `func execute(gp *g, inheritTime bool) {
	mp := getg().m
	if simVars.pieces != nil {
		simSwap(gp)
	}
`,
}, {
	Name: "variables-later",
	Why:  "two programs in one binary may define the same flag or handler, which panics",
	File: "runtime/proc.go",
	Old: `func doInit1(t *initTask) {
`,
	New: `func doInit1(t *initTask) {
	if (simDeferredPkgs != "" || simEagerRoots != "") && simSkipInit(t) {
		return
	}
`,
}, {
	Name: "variables-written",
	Why:  "most variables never change: write protection shows which pages need copying",
	File: "runtime/signal_unix.go",
	Old: `	gsignal := getg()
	mp := gsignal.m
	c := &sigctxt{info, ctxt}
`,
	New: `	gsignal := getg()
	mp := gsignal.m
	c := &sigctxt{info, ctxt}
	if sig == _SIGSEGV && simFault(uintptr(c.sigaddr())) {
		return
	}
`,
}, {
	Name: "variables-semaphore",
	Why:  "a lock in a variable has the same address in all nodes, and an unlock would wake a goroutine of another node",
	File: "runtime/sema.go",
	Old:  "		root.queue(addr, s, lifo)\n",
	New:  "		root.queue(simSemaphore(addr), s, lifo)\n",
}, {
	Name: "variables-covered",
	Why:  "with -cover, a package that is initialized again would be counted twice",
	File: "runtime/covermeta.go",
	Old:  "	id := rtcov.AddMeta(",
	New: `	if simOn {
		for i, m := range rtcov.Meta.List {
			if m.PkgPath == pkgpath {
				return uint32(i) + 1
			}
		}
	}
	id := rtcov.AddMeta(`,
}}

// Variables describes package-level variables: their memory, their initial values, and the tasks
// that initialize their packages.
type Variables struct {
	Pieces []Piece     // sorted by address
	Inits  [][]uintptr // addresses of the runtime's initTasks, for each program
}

// Piece is a range of memory that contains variables.
type Piece struct {
	At, Size uintptr // start address, and length in bytes
	Initial  []byte  // nil: zeroes
}
