package harness

import (
	"runtime"
	"slices"
	"strings"

	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/exercise"
	"tribune/sim/kernel"
)

// antithesisSDK calls C code only to look for its platform's library.
const antithesisSDK = "github.com/antithesishq/antithesis-sdk-go/"

// observeLacks watches for what a program does differently here than on a real machine. The run goes on, since many programs
// work all the same.
func (r *run) observeLacks() {
	var callersOfC []string // packages
	r.world.ObserveLacks(func(feature string) {
		switch feature {
		case sim.Cgo:
			if pkg, _ := callerOf("runtime.cgocall"); !slices.Contains(callersOfC, pkg) {
				callersOfC = append(callersOfC, pkg)
				r.reportC(pkg)
			}
		case sim.Testing:
			r.reportTesting()
		default:
			r.addCaveat("a program asks for %s, which the simulated machine does not have: "+
				"the call returns an error, so the program may fail here although it works on a real machine", feature)
		}
	})
}

// reportC fails the run for a package that calls C code. Only the user can tell that the code merely computes, and does not, for
// example, keep the data on the real disk, where no fault reaches it.
func (r *run) reportC(pkg string) {
	// Pebble, a store in Go, allocates and compresses with C.
	onlyComputes := strings.HasPrefix(pkg, "github.com/cockroachdb/pebble/") || pkg == "github.com/DataDog/zstd"
	if onlyComputes || strings.HasPrefix(pkg, antithesisSDK) {
		return
	}
	r.addGap(exercise.Failure, "package %s calls C code (cgo), which is not simulated: "+
		"it reaches the real files and network, so runs may differ, fail or pass wrongly; "+
		"unless it only computes, use a library in pure Go", pkg)
}

// reportTesting adds a caveat for a call of testing.Testing by a node that runs a Func, unless the call is in a test file.
func (r *run) reportTesting() {
	const kind = "a program learns from testing.Testing that it is in a test"
	if r.system.Main == nil || hasCaveatLike(r.result.Caveats, kind) {
		return
	}
	if pkg, file := callerOf(sim.Testing); !strings.HasSuffix(file, "_test.go") {
		r.addCaveat(kind+": package %s may take shortcuts, such as never syncing a file; "+
			"add %s=false to Env, or =true to keep it so", pkg, detrt.TestingVariable)
	}
}

// callerOf returns the package and the file from which the calling goroutine has called a function.
func callerOf(function string) (pkg, file string) {
	var pcs [32]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs[:])])
	for callee, more := "", true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if callee == function {
			return kernel.PackageOf(f.Function), f.File
		}
		callee = f.Function
	}
	return "unknown", ""
}
