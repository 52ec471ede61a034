package harness

import (
	"cmp"
	"fmt"
	"path"
	"runtime"
	"strings"
	"time"

	"tribune/page"
	"tribune/sim/detrt"
	"tribune/sim/detrt/callstack"
)

// A goroutine that never waits lets virtual time crawl, so its run would take hours. The limit counts scheduling points and not
// real time, so that the case repeats and shrinks.

// busyPoints is the length of a busy loop. Without Case.Compute it is 3 s of virtual time, which outlasts a loop that polls until
// the default Timeout.
const busyPoints = 30_000_000

// A busyLoop is a goroutine that has passed busyPoints without waiting.
type busyLoop struct {
	At   time.Duration
	Node string
	// Function is the outermost one of the program. Unlike the innermost, it is the same at each step of the loop.
	Function string
	Stack    string
}

// observeBusyLoops ends the run at the first busy loop that the system does not accept.
func (r *run) observeBusyLoops() {
	isEnding := false
	detrt.OnBusy(busyPoints, func(node string) (stop bool) {
		if isEnding {
			return true
		}
		loop := busyLoop{At: r.world.Now(), Node: node}
		loop.Function, loop.Stack = describeGoroutine()
		r.result.BusyLoops = append(r.result.BusyLoops, loop)
		isEnding = !r.system.judge(loop.problem()).isAccepted()
		if isEnding {
			r.output.End()
		}
		return isEnding
	})
}

// describeGoroutine returns the outermost function of the program on the calling goroutine, and the goroutine's stack without
// the runtime and the simulator.
func describeGoroutine() (function, stack string) {
	const maxFrames = 256
	pcs := make([]uintptr, maxFrames)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)])
	var lines []string
	var library string // the outermost function, in case the program has none
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		name := callstack.ShortName(f.Function)
		switch {
		case callstack.IsProgramCode(f.Function):
			function = name
		case strings.HasPrefix(f.Function, "runtime."), strings.HasPrefix(f.Function, "tribune/"):
			continue
		default:
			library = name
		}
		lines = append(lines, fmt.Sprintf("  %s (%s:%d)", name, path.Base(f.File), f.Line))
	}
	return cmp.Or(function, library), strings.Join(lines, "\n")
}

func (l busyLoop) problem() Problem {
	details := fmt.Sprintf("%s has not waited for %d million locks, channel operations or system calls", l.Function, busyPoints/1_000_000)
	kind := KindBusyLoop + ": " + l.Function
	return Problem{
		Kind:    kind,
		Text:    fmt.Sprintf("%s: %s at %.3f s: %s", KindBusyLoop, l.Node, l.At.Seconds(), details),
		finding: page.Finding{Kind: KindBusyLoop, Text: l.Node + ": " + details, At: int64(l.At)},
		stack:   "the goroutine was in:\n" + l.Stack,
		accept:  acceptLine(kind),
	}
}
