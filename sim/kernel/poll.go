package kernel

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// handlePoll handles the calls that package internal/poll makes to the runtime's poller, and detrt.Spawn.
func handlePoll(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Number == detrt.Spawn {
		return spawn(p, c)
	}
	d, err := p.find(c, 0)
	if err != 0 {
		return detrt.PollClosing, 0
	}
	write := c.Args[1] == 'w'
	switch c.Number {
	case detrt.PollOpen:
		if _, ok := d.object.(waiter); !ok {
			return 0, unix.EPERM // like epoll for files
		}
	case detrt.PollUnblock:
		d.closing = true
		for i := range d.deadlines {
			d.deadlines[i].In(-1) // ends all waits
		}
	case detrt.PollReset:
		return d.pollState(write), 0
	case detrt.PollWait:
		return d.wait(write), 0
	case detrt.PollDeadline:
		for i, mode := range []uintptr{'r', 'w'} {
			if c.Args[1] == mode || c.Args[1] == 'r'+'w' {
				d.deadlines[i].In(time.Duration(c.Args[2]))
			}
		}
	}
	return 0, 0
}

// direction returns 0 for reading and 1 for writing, the index into descriptor.deadlines and socketSettings.timeouts.
func direction(write bool) int {
	if write {
		return 1
	}
	return 0
}

// pollState returns PollClosing if the descriptor is being closed, PollTimeout if the read or write deadline has
// passed, and PollReady otherwise.
func (d *descriptor) pollState(write bool) uintptr {
	if d.closing {
		return detrt.PollClosing
	}
	if d.deadlines[direction(write)].Passed() {
		return detrt.PollTimeout
	}
	return detrt.PollReady
}

// wait waits until a read or a write would return at once, with or without an error.
func (d *descriptor) wait(write bool) uintptr {
	for {
		if s := d.pollState(write); s != detrt.PollReady {
			return s
		}
		wait := d.object.(waiter).ready(write)
		if wait == nil {
			return detrt.PollReady
		}
		select {
		case <-wait:
		case <-d.deadlines[direction(write)].Wait():
		}
	}
}
