package testrt

import "tribune/sim/detrt/overlay"

const (
	whyCPUs  = "a pool with a worker for each CPU would have no concurrency"
	whyCrash = "people and tools expect the report of a crash in Go's format, without the simulator"
)

// process has the patches for the number of CPUs, the report of a crash, and the proof of a leak.
var process = []overlay.Patch{
	{
		Name: "test-process", Why: "the functions that the following patches call", File: "runtime/tribune_testprocess.go",
		New: `package runtime

import _ "unsafe" // for go:linkname

// simCPUs is the number of CPUs that the guest sees.
var simCPUs int

//go:linkname simSetCPUs
func simSetCPUs(n int) {
	simCPUs = n
	simProcess.procs = n
}

// simReportsGuestCrash reports whether the runtime is printing stacks for a panic or a fatal error of the guest.
func simReportsGuestCrash() bool {
	mp := getg().m
	inGuest := mp.curg != nil && mp.curg.simNode != nil && mp.curg.simHoldDepth == 0
	return inGuest && getg().writebuf == nil && mp.throwing < throwTypeRuntime
}
`,
	},
	after("cpus", whyCPUs, "runtime/debug.go", "func NumCPU() int {", "if simInGuest() { return simCPUs }"),
	{Name: "cpus-default", Why: whyCPUs, File: "runtime/debug.go", Old: "simMaxProcs(1)", New: "simMaxProcs(simCPUs)"},
	{
		Name: "crash-stacks", Why: whyCrash, File: "runtime/tribune_process.go",
		Old: "simTracer() != nil }", New: "simTracer() != nil || simReportsGuestCrash() }",
	},
	{
		Name: "crash-others", Why: whyCrash, File: "runtime/traceback.go",
		Old: "if !showf(gp) {", New: "if !showf(gp) || simReportsGuestCrash() && (gp.simNode == nil || gp.bubble == nil) {",
	},
	{
		Name: "crash-value", Why: whyCrash, File: "runtime/tribune_sim.go",
		Old: `print("tribune: node ", n.name, " panics: ", n.panicText, "\n")`,
		New: `print("` + panicPrefix + `"); printpanics(p); print("\n")`,
	},
	after("crash-bubble", whyCrash, "runtime/tribune_sim.go", "\t\ttraceback(^uintptr(0), ^uintptr(0), 0, gp)\n\t})",
		"simPrintDeadlocked(p)"),
	after("leak-value", "the value that a goroutine sends may lie in a closure with the channel, which would stay reachable; "+
		"the goroutine's stack keeps it alive", "runtime/mgc.go", "sg.c.setUntraceable()",
		"if simSends(gp) { sg.elem.setUntraceable() }"),
}

const panicPrefix = "tribune: "

// PanicLine begins the report of a panic, and tells it from a test's own output.
const PanicLine = panicPrefix + "panic: "
