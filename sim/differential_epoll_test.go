package sim_test

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

func newEpoll() int {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	mustDo(err)
	return fd
}

func newEventfd(count uint, flags int) int {
	fd, err := unix.Eventfd(count, flags)
	mustDo(err)
	return fd
}

func addToEventfd(fd int, n uint64) error {
	_, err := unix.Write(fd, binary.NativeEndian.AppendUint64(nil, n))
	return err
}

// epollWait returns up to limit events. It retries if a signal of Go's runtime interrupts the call.
func epollWait(instance, limit, milliseconds int) ([]unix.EpollEvent, error) {
	events := make([]unix.EpollEvent, limit)
	for {
		n, err := unix.EpollWait(instance, events, milliseconds)
		if err != unix.EINTR {
			return events[:max(n, 0)], err
		}
	}
}

// eventNames formats a mask of epoll events and modes, such as IN|ET.
func eventNames(mask uint32) string {
	var names []string
	for bit, name := range []string{0: "IN", 2: "OUT", 3: "ERR", 4: "HUP", 6: "RDNORM", 8: "WRNORM", 9: "WRBAND",
		13: "RDHUP", 30: "ONESHOT", 31: "ET"} {
		if name != "" && mask&(1<<bit) != 0 {
			names = append(names, name)
			mask &^= 1 << bit
		}
	}
	if mask != 0 || names == nil {
		names = append(names, fmt.Sprintf("%#x", mask))
	}
	return strings.Join(names, "|")
}

// eventMask returns random events and a random mode for an interest.
func (s *sequence) eventMask() uint32 {
	const all = unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLRDHUP
	const aliases = unix.EPOLLRDNORM | unix.EPOLLWRNORM | unix.EPOLLWRBAND
	events := pick[uint32](s, 0, unix.EPOLLIN, unix.EPOLLIN, unix.EPOLLOUT, unix.EPOLLRDHUP, all, all, aliases)
	mode := pick[uint32](s, 0, 0, unix.EPOLLET, unix.EPOLLET, unix.EPOLLET, unix.EPOLLONESHOT, unix.EPOLLONESHOT|unix.EPOLLET)
	return events | mode
}

// epollControl calls epoll_ctl for the descriptor in a slot. The data of the interest is the slot and the mask.
func (s *sequence) epollControl(instance, slot int, mask uint32) string {
	op := pick(s, unix.EPOLL_CTL_ADD, unix.EPOLL_CTL_ADD, unix.EPOLL_CTL_ADD, unix.EPOLL_CTL_MOD, unix.EPOLL_CTL_MOD,
		unix.EPOLL_CTL_DEL)
	err := unix.EpollCtl(instance, op, s.fds[slot], &unix.EpollEvent{Events: mask, Fd: int32(slot), Pad: int32(mask)})
	name := map[int]string{unix.EPOLL_CTL_ADD: "ADD", unix.EPOLL_CTL_MOD: "MOD", unix.EPOLL_CTL_DEL: "DEL"}[op]
	return fmt.Sprintf("%s #%d %s: %v", name, slot, eventNames(mask), err)
}

func describeEvent(e unix.EpollEvent) string {
	return fmt.Sprintf("#%d (%s) has %s", e.Fd, eventNames(uint32(e.Pad)), eventNames(e.Events))
}

// openPollable returns the descriptors of an object of one of the kinds. Each wakes its interests without delay.
func (s *sequence) openPollable(kinds ...string) []int {
	switch kind := pick(s, kinds...); kind {
	case "eventfd":
		count, flags := s.UintN(3), pick(s, 0, unix.EFD_SEMAPHORE)
		s.logf("#%d = eventfd(%d, %#x)", len(s.fds), count, flags)
		return []int{newEventfd(count, flags|unix.EFD_NONBLOCK)}
	case "pipe":
		s.logf("#%d and the next = pipe", len(s.fds))
		ends := make([]int, 2)
		mustDo(unix.Pipe2(ends, unix.O_NONBLOCK))
		return ends
	case "inotify":
		s.logf("#%d = inotify", len(s.fds))
		fd, err := unix.InotifyInit1(unix.IN_NONBLOCK)
		mustDo(err)
		_, err = unix.InotifyAddWatch(fd, ".", pick[uint32](s, unix.IN_CREATE, unix.IN_CREATE|unix.IN_DELETE))
		mustDo(err)
		return []int{fd}
	default:
		s.logf("#%d and the next = socketpair for %s", len(s.fds), kind)
		sockType := map[string]int{"stream": unix.SOCK_STREAM, "packets": unix.SOCK_SEQPACKET}[kind]
		pair, err := unix.Socketpair(unix.AF_UNIX, sockType|unix.SOCK_NONBLOCK, 0)
		mustDo(err)
		return pair[:]
	}
}

// epollCalls lets two epoll instances watch local objects and each other. It also compares the order of events.
func epollCalls(s *sequence) {
	const instances = 2 // in the first slots
	s.fds = []int{newEpoll(), newEpoll()}
	s.fds = append(s.fds, s.openPollable("eventfd", "pipe", "stream", "packets", "inotify")...)
	// All descriptors are opened first. Linux reuses their numbers, which are part of the key of an interest.
	duplicate, err := unix.Dup(s.fds[instances])
	mustDo(err)
	s.logf("#%d = dup(#%d)", len(s.fds), instances)
	s.fds = append(s.fds, duplicate)
	// No second inotify instance: the order in which Linux notifies them depends on their addresses.
	s.fds = append(s.fds, s.openPollable("eventfd", "pipe", "stream", "packets")...)

	control := func() {
		instance := s.IntN(instances)
		slot, _ := s.slot()
		s.logf("epoll_ctl(#%d): %s", instance, s.epollControl(s.fds[instance], slot, s.eventMask()))
	}
	wait := func() {
		instance, limit := s.IntN(instances), pick(s, 1, 2, 10, 10)
		events, err := epollWait(s.fds[instance], limit, 0)
		var found []string
		for _, e := range events {
			found = append(found, describeEvent(e))
		}
		s.logf("epoll_wait(#%d, %d): %q, %v", instance, limit, found, err)
	}
	write := func() {
		slot, fd := s.slot()
		n := pick[uint64](s, 0, 1, 1, 2, math.MaxUint64-2, math.MaxUint64)
		s.logf("write(#%d, %#x): %v", slot, n, addToEventfd(fd, n)) // the other objects take the 8 bytes as data
	}
	read := func() {
		slot, fd := s.slot()
		b := make([]byte, pick(s, 4, 8, 100))
		n, err := unix.Read(fd, b)
		s.logf("read(#%d, %d): %x, %v", slot, len(b), b[:max(n, 0)], err)
	}
	changeDirectory := func() { // for inotify
		if s.IntN(2) == 0 {
			s.logf("mkdir: %v", unix.Mkdir("d", 0o700))
		} else {
			s.logf("rmdir: %v", unix.Rmdir("d"))
		}
	}
	s.repeat(10, control)
	for range 5 {
		s.repeat(30, control, control, wait, wait, wait, wait, write, write, read, read, changeDirectory)
		s.repeat(1, s.shutdown, s.close, s.socketError)
	}
}

// socketMonitor is an epoll instance that watches the IP sockets in the slots of a sequence.
type socketMonitor struct {
	*sequence
	instance int
}

// monitored returns a family that runs calls, and uses a socketMonitor whenever their packets have arrived.
func monitored(calls func(*sequence)) func(*sequence) {
	return func(s *sequence) {
		m := socketMonitor{s, newEpoll()}
		s.afterAwait = func() { s.repeat(2, m.control, m.wait) }
		calls(s)
		s.afterAwait = nil
		mustDo(unix.Close(m.instance))
	}
}

// control changes a random interest.
func (m socketMonitor) control() {
	slot, fd := m.slot()
	mask := m.eventMask()
	if kind, _ := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TYPE); slot == 0 && kind == unix.SOCK_STREAM {
		// Linux shows a connection in the server's queue before it wakes the server, so the edge could come late.
		mask &^= unix.EPOLLET
	}
	m.logf("epoll_ctl: %s", m.epollControl(m.instance, slot, mask))
}

// wait logs the events by slot, since their order depends on that of the packets.
func (m socketMonitor) wait() {
	found := map[int32]string{} // kept over all attempts, because each edge is reported only once
	m.awaitLine(func() string {
		events, err := epollWait(m.instance, len(m.fds), 0)
		mustDo(err)
		for _, e := range events {
			if !m.dependsOnDelayedAck(e) {
				found[e.Fd] = describeEvent(e)
			}
		}
		return fmt.Sprintf("epoll_wait: %q", slices.Sorted(maps.Values(found)))
	})
}

// dependsOnDelayedAck reports whether an event may be the edge for the acknowledgement of a FIN. Linux delays that
// acknowledgement, and tcpStates does not wait for it.
func (m socketMonitor) dependsOnDelayedAck(e unix.EpollEvent) bool {
	if mode := uint32(e.Pad) & (unix.EPOLLET | unix.EPOLLONESHOT); mode != unix.EPOLLET {
		return false
	}
	info, err := unix.GetsockoptTCPInfo(m.fds[e.Fd], unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && (info.State == unix.BPF_TCP_FIN_WAIT1 || info.State == unix.BPF_TCP_FIN_WAIT2)
}
