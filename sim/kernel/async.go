package kernel

import (
	"cmp"
	"syscall"

	"golang.org/x/sys/unix"
)

// asyncIO is the signal-driven I/O (O_ASYNC) of one end of a pipe: its owner gets a signal when the other end is written,
// read or closed. The zero value is turned off.
type asyncIO struct {
	process *Process
	hints   *fcntlHints // has the owner and the signal, which can change at any time
}

// owner returns the ID of the process that gets the signal, the negative ID of such a group, or 0 for nobody.
func (a asyncIO) owner() int {
	if a.hints == nil {
		return 0
	}
	return int(int32(a.hints.owner))
}

// notify signals the owner, if there is one.
func (a asyncIO) notify() {
	if a.owner() != 0 {
		a.process.deliver(a.owner(), cmp.Or(syscall.Signal(a.hints.signal), unix.SIGIO))
	}
}

// setAsync turns the signal-driven I/O of d, which refers to e, on or off.
func (e *pipeEnd) setAsync(p *Process, d *description, on bool) {
	d.flags &^= unix.O_ASYNC
	e.async[direction(e.isWriteEnd)] = asyncIO{}
	if on {
		d.flags |= unix.O_ASYNC
		e.async[direction(e.isWriteEnd)] = asyncIO{p, &d.hints}
	}
}

// otherAsync returns the signal-driven I/O of the pipe's other end.
func (e *pipeEnd) otherAsync() asyncIO { return e.async[direction(!e.isWriteEnd)] }

// SignalOrphans sends the signals that Linux sends when it closes the pipes of a process that has ended. The functions that
// simulate its commands have ended with it, so only [GroupSignaled] shows them.
func (p *Process) SignalOrphans() {
	if !p.hasChildren() {
		return
	}
	for _, d := range p.descriptors.slots {
		if d == nil {
			continue
		}
		e, isPipe := d.object.(*pipeEnd)
		if !isPipe {
			continue
		}
		if d.refs--; d.refs > 0 { // a command, or another descriptor, keeps this end open
			continue
		}
		e.setAsync(p, d.description, false)
		if leader := p.commands[-e.otherAsync().owner()]; leader != nil {
			leader.signalGroup()
		}
	}
}
