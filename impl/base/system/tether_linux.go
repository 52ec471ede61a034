package system

import (
	"cmp"

	"golang.org/x/sys/unix"
)

// A tether makes the kernel send SIGTERM to a process or a process group when this process dies. The parent-death signal
// reaches only a child, which is often a shell that passes no signal on.
//
// It is a pipe with signal-driven I/O, of which this process holds both ends. At its death the kernel closes one end, and
// signals the owner of the other. Both ends have an owner, since either may be closed first. The zero value does nothing.
type tether struct {
	ends []int
}

// newTether returns a tether that is not attached yet, and reports whether the kernel has accepted it.
func newTether() (tether, bool) {
	ends := make([]int, 2)
	if err := unix.Pipe2(ends, unix.O_CLOEXEC); err != nil { // an end in another process would stay open
		return tether{}, false
	}
	t := tether{ends}
	signalErr := t.fcntl(unix.F_SETSIG, int(unix.SIGTERM))
	asyncErr := t.fcntl(unix.F_SETFL, unix.O_ASYNC)
	ownerErr := t.fcntl(unix.F_SETOWN, nobody) // attach reports no refusal
	if cmp.Or(signalErr, asyncErr, ownerErr) != nil {
		t.close()
		return tether{}, false
	}
	return t, true
}

// nobody is the owner of a descriptor that signals no process.
const nobody = 0

// attach sets who gets the signal: a process or, if owner is negative, a process group.
func (t tether) attach(owner int) {
	_ = t.fcntl(unix.F_SETOWN, owner) // an error means that the owner has exited
}

// close closes the pipe without sending the signal.
func (t tether) close() {
	t.attach(nobody)
	for _, fd := range t.ends {
		_ = unix.Close(fd) // nothing was written
	}
}

// fcntl applies a command to both ends.
func (t tether) fcntl(command, arg int) error {
	for _, fd := range t.ends {
		if _, err := unix.FcntlInt(uintptr(fd), command, arg); err != nil {
			return err
		}
	}
	return nil
}
