package detrt

import "tribune/sim/detrt/overlay"

// limits has the patches that keep programs from changing settings of the runtime, such as GOMAXPROCS, and
// from forcing a garbage collection, because all nodes share one runtime.
var limits = []overlay.Patch{{
	Name: "limit-cpus",
	Why:  "a program that raises GOMAXPROCS would make goroutines run in parallel",
	File: "runtime/debug.go",
	Old: `func GOMAXPROCS(n int) int {
`,
	New: `func GOMAXPROCS(n int) int {
	if simOn {
		return simMaxProcs(n)
	}
`,
}, {
	Name: "limit-default-cpus",
	Why:  "see limit-cpus",
	File: "runtime/debug.go",
	Old: `func SetDefaultGOMAXPROCS() {
`,
	New: `func SetDefaultGOMAXPROCS() {
	if simOn {
		simMaxProcs(1)
		return
	}
`,
}, {
	Name: "limit-garbage",
	Why:  "a program could enable garbage collections that depend on the size of the heap",
	File: "runtime/mgcpacer.go",
	Old: `func setGCPercent(in int32) (out int32) {
`,
	New: `func setGCPercent(in int32) (out int32) {
	if simOn {
		return 100
	}
`,
}, {
	Name: "limit-memory",
	Why:  "a memory limit would enable garbage collections that depend on the size of the heap",
	File: "runtime/mgcpacer.go",
	Old: `func setMemoryLimit(in int64) (out int64) {
`,
	New: `func setMemoryLimit(in int64) (out int64) {
	if simOn {
		return 1<<63 - 1
	}
`,
}, {
	Name: "limit-collections",
	Why:  "a garbage collection that the world has not scheduled would run finalizers at the same time as nodes",
	File: "runtime/mgc.go",
	Old: `func GC() {
`,
	New: `func GC() {
	if simOn && getg().simNode != nil && !sim.collecting {
		simRequestGC()
		return
	}
`,
}}
