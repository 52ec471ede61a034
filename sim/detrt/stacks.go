package detrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_stack.go.txt
var runtimeStack string

// stacks has the patches for the stack traces that programs take, usually to log a panic that they have recovered.
var stacks = []overlay.Patch{{
	Name: "stack",
	Why:  "the functions that the other patches for stack traces call",
	File: "runtime/tribune_stack.go",
	New:  runtimeStack,
}, {
	Name: "stack-arguments",
	Why:  "arguments include addresses from before the run and stale registers, so a logged stack differs between runs",
	File: "runtime/traceback.go",
	Old:  "func printArgs(f funcInfo, argp unsafe.Pointer, pc uintptr) {\n",
	New: `func printArgs(f funcInfo, argp unsafe.Pointer, pc uintptr) {
	if simTracer() != nil {
		print("...")
		return
	}
`,
}, {
	Name: "stack-others",
	Why:  "a process would see the goroutines of other processes, and those that run in real time",
	File: "runtime/mprof.go",
	Old:  "				tracebackothers(gp)\n",
	New:  "				simTracebackOthers(gp)\n",
}, {
	Name: "stack-recovered",
	Why:  "a panic that a server recovers and logs, as net/http does, would go unnoticed",
	File: "runtime/mprof.go",
	Old:  "func Stack(buf []byte, all bool) int {\n",
	New:  "func Stack(buf []byte, all bool) int {\n	simStackTaken()\n",
}, {
	Name: "stack-recovered-callers",
	Why:  "see stack-recovered; some frameworks, such as Gin, call Caller until the stack ends",
	File: "runtime/extern.go",
	Old:  "	if n < 1 {\n",
	New:  "	if n < 1 {\n		simStackTaken()\n",
}, {
	Name: "stack-recovered-once",
	Why:  "a program may take the stack of one panic several times",
	File: "runtime/runtime2.go",
	Old:  "	recovered   bool // whether this panic has been recovered\n",
	New:  "	recovered   bool // whether this panic has been recovered\n	simReported bool\n",
}}
