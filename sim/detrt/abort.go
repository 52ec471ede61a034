package detrt

import (
	"fmt"
	"os"
	"runtime/debug"
)

// Abort ends the OS process after a panic of the simulator's own code, such as an event's callback. It prints
// source (a description of that code), the panic value and the stack.
//
// Call it in a deferred function with a non-nil result of recover. Without it, a panic on a node's goroutine would end
// only that node, and could leave the world's mutexes locked.
func Abort(source string, value any) {
	text := fmt.Sprintf("tribune: %s panics: %v\n%s", source, value, debug.Stack())
	OutOfBand(func() { // the node's own standard error and exit are simulated
		print(text)
		os.Exit(2)
	})
}
