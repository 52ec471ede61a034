package sim

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"tribune/sim/trace"
)

// Recovery records a panic that a process has recovered and treated as a bug, by taking its stack trace. The servers of
// net/http do so, and the recovery middleware of web frameworks.
type Recovery struct {
	At   time.Duration
	Node string
	Text string // the value of the panic, and the function that raised it
}

// Recoveries returns the recovered panics of all nodes so far.
func (w *World) Recoveries() []Recovery {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.recoveries)
}

// recordRecovery is called on the goroutine that has recovered a panic.
func (n *Node) recordRecovery(value any) {
	text := fmt.Sprintf("a value of type %T", value) // printing it could show addresses
	switch value.(type) {
	case string, error, fmt.Stringer:
		text = fmt.Sprint(value)
	}
	w := n.world
	r := Recovery{w.Now(), n.name, text + panicSite()}
	w.mu.Lock()
	w.recoveries = append(w.recoveries, r)
	w.mu.Unlock()
	w.Recordf(trace.Life, n.name, "", "recovered panic: %s", r.Text)
}

// panicSite describes the innermost function outside the runtime that is panicking on this goroutine.
func panicSite() string {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)])
	for panicking, more := false, true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		inRuntime := strings.HasPrefix(f.Function, "runtime.") || strings.HasPrefix(f.Function, "internal/runtime/")
		if panicking && !inRuntime {
			return fmt.Sprintf(", in %s (%s:%d)", f.Function, path.Base(f.File), f.Line)
		}
		panicking = panicking || f.Function == "runtime.gopanic"
	}
	return ""
}
