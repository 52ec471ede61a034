//go:build tribune_sim

package detrt

import (
	_ "os/signal" // for simHandles and simDeliver
	"slices"
	"syscall"
	"unsafe"
)

//go:linkname simNodeKernel runtime.simNodeKernel
func simNodeKernel(node unsafe.Pointer, f func(trap uintptr, a [6]uintptr, p [6]unsafe.Pointer) (r, errno uintptr))

//go:linkname simNodeOnRecover runtime.simNodeOnRecover
func simNodeOnRecover(node unsafe.Pointer, f func(value any))

//go:linkname simTakeLeaked runtime.simTakeLeaked
func simTakeLeaked() []uintptr

//go:linkname simHandles os/signal.simHandles
func simHandles(node unsafe.Pointer, sig int) bool

//go:linkname simDeliver os/signal.simDeliver
func simDeliver(sig int)

// SetKernel makes k execute the later system calls of the node's goroutines (but see Kernel and OutOfBand). Without a
// kernel they go to the real machine.
func (n *Node) SetKernel(k Kernel) {
	simNodeKernel(n.tag, func(trap uintptr, a [6]uintptr, p [6]unsafe.Pointer) (r, errno uintptr) {
		r, e := k(Call{Number: trap, Args: a, stack: p})
		return r, uintptr(e)
	})
}

// OnRecover sets a function that is called when a goroutine of a node with a kernel has recovered a panic, and takes
// its stack trace in the same deferred call. That is how servers log a bug in a handler; code that panics only to
// unwind its stack, as parsers do, takes none. f runs on that goroutine, above the frames of the panic.
func (n *Node) OnRecover(f func(value any)) { simNodeOnRecover(n.tag, f) }

// Leaked returns the simulated descriptors that code outside the nodes has tried to close since the last call,
// sorted. The caller must close them.
func Leaked() []uintptr {
	all := simTakeLeaked()
	slices.Sort(all)
	return all
}

// Handles reports whether the node's process handles or ignores a signal (package os/signal). If it
// does neither, the caller must apply the signal's default action.
func (n *Node) Handles(s syscall.Signal) bool { return simHandles(n.tag, int(s)) }

// Signal delivers a signal to a process that handles it. A paused process receives it after Resume.
func (n *Node) Signal(s syscall.Signal) { n.Go(func() { simDeliver(int(s)) }) }

//go:linkname simCrash runtime.simCrash
func simCrash(text string)

// Crash ends the node of the running goroutine with a panic that it cannot recover from, as a fatal signal does.
// It does not return, unless the goroutine belongs to no node.
func Crash(text string) { simCrash(text) }
