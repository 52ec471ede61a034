package detrt

import (
	"bytes"
	"syscall"
	"unsafe"
)

// Call is a system call by a goroutine of a node. It is valid until the Kernel returns. Keep it on
// the stack: some arguments point into the caller's stack, which may move.
type Call struct {
	Number uintptr // such as SYS_OPENAT, or a constant below
	Args   [6]uintptr
	stack  [6]unsafe.Pointer // Args that point into the stack
}

// Pseudo system calls, which Linux does not have. The Poll calls replace the runtime hooks of package internal/poll.
// Their first argument is a descriptor. PollReset and PollWait also take 'r' or 'w'. PollDeadline takes 'r', 'w' or
// the sum of both, then the time until the deadline (0: no deadline; negative: it has passed).
const (
	PollOpen uintptr = 1<<20 + iota
	PollClose
	PollUnblock
	PollReset
	PollWait
	PollDeadline
	Spawn // see Call.Command
)

// Results of PollReset and PollWait.
const (
	PollReady uintptr = iota
	PollClosing
	PollTimeout
)

// FirstDescriptor is a lower bound for the descriptors of nodes, apart from the three standard ones. The real process
// has only lower descriptors.
const FirstDescriptor = 1 << 20

// Kernel executes a system call. It runs on the caller's goroutine, but as code of the world: its
// own system calls go to the real machine. Other goroutines run only while it waits.
type Kernel func(Call) (result uintptr, errno syscall.Errno)

// Pointer returns an argument that is an address. The result must not be stored on the heap.
func (c Call) Pointer(arg int) unsafe.Pointer {
	if c.stack[arg] != nil {
		return c.stack[arg]
	}
	return *(*unsafe.Pointer)(unsafe.Pointer(&c.Args[arg])) // the caller keeps this memory alive
}

// Shift returns the call with the arguments from arg on moved one position to the right, and arg set to 0.
func (c Call) Shift(arg int) Call {
	copy(c.Args[arg+1:], c.Args[arg:5])
	copy(c.stack[arg+1:], c.stack[arg:5])
	return c.Set(arg, 0)
}

// Set returns the call with another value for an argument.
func (c Call) Set(arg int, value uintptr) Call {
	c.Args[arg], c.stack[arg] = value, nil
	return c
}

func (c Call) memory(arg int, n uintptr) []byte {
	if c.Args[arg] == 0 || n == 0 {
		return nil
	}
	return unsafe.Slice((*byte)(c.Pointer(arg)), n)
}

// Bytes returns the n bytes at an address, for reading. They are valid until the kernel returns:
// Bytes copies them if they lie on the caller's stack.
func (c Call) Bytes(arg int, n uintptr) []byte {
	if c.stack[arg] != nil {
		return bytes.Clone(c.memory(arg, n))
	}
	return c.memory(arg, n)
}

// Buffer returns an output buffer for n bytes of result at an address. Call Fill after writing to it.
func (c Call) Buffer(arg int, n uintptr) []byte {
	if c.stack[arg] != nil {
		return make([]byte, n)
	}
	return c.memory(arg, n)
}

// Fill copies b, a prefix of the result of Buffer, to the caller's memory if Buffer returned a temporary buffer.
func (c Call) Fill(arg int, b []byte) {
	if c.stack[arg] != nil {
		c.Write(arg, b)
	}
}

// Write copies b to the address in an argument, unless the address is nil.
func (c Call) Write(arg int, b []byte) { copy(c.memory(arg, uintptr(len(b))), b) }

// Text returns the NUL-terminated string at an address.
func (c Call) Text(arg int) string {
	p := c.Pointer(arg)
	if p == nil {
		return ""
	}
	n := 0
	for *(*byte)(unsafe.Add(p, n)) != 0 {
		n++
	}
	return string(unsafe.Slice((*byte)(p), n))
}

// Command returns the command that a call of Spawn starts: the file, its arguments including the
// name, and its attributes.
func (c Call) Command() (file string, args []string, attr *syscall.ProcAttr) {
	x := (*struct {
		file string
		args []string
		attr *syscall.ProcAttr
	})(c.Pointer(0))
	return x.file, x.args, x.attr
}
