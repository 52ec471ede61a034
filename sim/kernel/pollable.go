package kernel

import (
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// Masks of epoll events.
const (
	readable = unix.EPOLLIN | unix.EPOLLRDNORM
	writable = unix.EPOLLOUT | unix.EPOLLWRNORM
	anyEvent = ^uint32(0) // for waking after a change of state, such as a shutdown
)

// pollable is an object that epoll can watch.
type pollable interface {
	// poll returns the events that hold now, such as EPOLLIN.
	poll() uint32
	// watch returns the list that the object wakes from now on. It wakes the list where Linux does: a missing
	// wake-up would stop a correct program, and an extra one would hide the bug of an edge-triggered one.
	watch() *watchers
}

// watchers lists the interests of epoll instances in an object, oldest first.
type watchers []*interest

// wake queues the interests that want one of the events, newest first as on Linux. It must not poll an object, because
// the network calls it with its mutex locked.
func (w *watchers) wake(events uint32) {
	for _, i := range slices.Backward(*w) {
		if i.wanted&events != 0 {
			i.wake()
		}
	}
}

// removeAll removes the object from all epoll instances.
func (w *watchers) removeAll() {
	for len(*w) > 0 {
		(*w)[0].remove()
	}
}

// findPollable returns the description for an argument of a call, if epoll can watch its object.
func (p *Process) findPollable(c detrt.Call, arg int) (*description, syscall.Errno) {
	d, err := p.find(c, arg)
	if err != 0 {
		return nil, err
	}
	switch o := d.object.(type) {
	case *netlink:
		return nil, p.unsupportedFeature(c, "epoll for netlink sockets")
	case *unixSocket:
		if o.sockType == unix.SOCK_DGRAM {
			return nil, p.unsupportedFeature(c, "epoll for Unix datagram sockets")
		}
	case pollable:
	default:
		return nil, unix.EPERM // such as a regular file
	}
	return d.description, 0
}

// poll returns the events that hold now for a description whose object is pollable.
func (d *description) poll() uint32 {
	return d.object.(pollable).poll() | eventsIf(d.deferredError != 0, unix.EPOLLERR)
}

// eventsIf returns events if the condition holds, and otherwise 0.
func eventsIf(condition bool, events uint32) uint32 {
	if condition {
		return events
	}
	return 0
}
