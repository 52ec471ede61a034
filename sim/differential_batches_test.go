package sim_test

import (
	"fmt"
	"net/netip"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// mmsghdr is an entry of a batch of sendmmsg or recvmmsg.
type mmsghdr struct {
	unix.Msghdr
	transferred uint32
}

// transferBatch calls sendmmsg or recvmmsg with one message for each buffer. It describes the messages that were transferred.
func transferBatch(call uintptr, fd int, buffers [][]byte, flags int, timeout *unix.Timespec) string {
	entries := make([]mmsghdr, len(buffers))
	for i, b := range buffers {
		entries[i].Iov = &unix.Iovec{Base: &b[0]}
		entries[i].Iov.SetLen(len(b))
		entries[i].SetIovlen(1)
	}
	var n uintptr
	errno := unix.EINTR
	for errno == unix.EINTR { // on Linux, a signal of Go's scheduler interrupts a wait that has a timeout
		n, _, errno = unix.Syscall6(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(entries))), uintptr(len(entries)),
			uintptr(flags), uintptr(unsafe.Pointer(timeout)), 0)
	}
	if errno != 0 {
		return unix.ErrnoName(errno)
	}
	text := fmt.Sprint(n)
	for i, e := range entries[:n] {
		text += fmt.Sprintf(" %q %#x", buffers[i][:e.transferred], e.Flags)
	}
	return text
}

// batchCalls sends and receives batches on a pair of blocking Unix sockets, which deliver without delay.
func batchCalls(s *sequence) {
	const tooLarge = 1 << 20 // for a datagram
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM, 0)
	mustDo(err)
	s.fds = pair[:]
	shortly := unix.NsecToTimeval(int64(time.Millisecond))
	mustDo(unix.SetsockoptTimeval(pair[1], unix.SOL_SOCKET, unix.SO_RCVTIMEO, &shortly)) // ends the wait for a whole batch
	buffers := func(sizes ...int) (all [][]byte) {
		for range s.IntN(4) {
			all = append(all, s.payload(pick(s, sizes...)))
		}
		return all
	}
	for range 3 { // so few that the queue never fills: its limit depends on the machine
		batch := buffers(1, 5, 20)
		if len(batch) > 0 && s.IntN(4) == 0 {
			batch[s.IntN(len(batch))] = make([]byte, tooLarge)
		}
		s.logf("sendmmsg of %d: %s", len(batch), transferBatch(unix.SYS_SENDMMSG, pair[0], batch, 0, nil))

		batch = buffers(4, 100)
		flags := pick(s, 0, unix.MSG_DONTWAIT, unix.MSG_WAITFORONE, unix.MSG_PEEK)
		timeout := pick(s, nil, nil, &unix.Timespec{}, &unix.Timespec{Sec: 3600}, &unix.Timespec{Nsec: -1})
		call := fmt.Sprintf("recvmmsg of %d, %#x, %v", len(batch), flags, timeout)
		s.logf("%s: %s", call, transferBatch(unix.SYS_RECVMMSG, pair[1], batch, flags, timeout))
	}
}

// dualStackCalls uses a UDP socket of IPv6 as QUIC libraries do: it sets their options, and sends datagrams to itself
// over both versions of IP.
func dualStackCalls(s *sequence) {
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_DGRAM, 0)
	mustDo(err)
	s.setSlot(0, fd)
	mustDo(unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, s.IntN(2)))
	mustDo(unix.Bind(fd, &unix.SockaddrInet6{}))
	port := addressOf(fd).(*unix.SockaddrInet6).Port
	destinations := []unix.Sockaddr{
		&unix.SockaddrInet4{Addr: anyPort().Addr, Port: port},
		&unix.SockaddrInet6{Addr: netip.AddrFrom4(anyPort().Addr).As16(), Port: port},
		&unix.SockaddrInet6{Addr: netip.IPv6Loopback().As16(), Port: port},
	}
	setOption := func() {
		o := pick(s, [][2]int{
			{unix.IPPROTO_IP, unix.IP_RECVTOS}, {unix.IPPROTO_IPV6, unix.IPV6_RECVTCLASS}, {unix.IPPROTO_IPV6, unix.IPV6_MTU_DISCOVER},
		}...)
		value := pick(s, -1, 0, 1, 5, 6)
		setErr := unix.SetsockoptInt(fd, o[0], o[1], value)
		got, err := unix.GetsockoptInt(fd, o[0], o[1])
		s.logf("option %v = %d: %v; %d, %v", o, value, setErr, got, err)
	}
	echo := func() {
		to := s.IntN(len(destinations))
		control := pick(s, nil, zeroControl(unix.IPPROTO_IP, unix.IP_TOS), zeroControl(unix.IPPROTO_IPV6, unix.IPV6_TCLASS))
		n, err := unix.SendmsgN(fd, s.payload(5), control, destinations[to], 0)
		s.logf("sendmsg(%x, destination %d): %d, %v", control, to, n, err)
		if err != nil {
			return
		}
		control = make([]byte, 64)
		n, size, _, from, err := unix.Recvmsg(fd, make([]byte, 10), control, 0)
		mustDo(err)
		s.logf("recvmsg: %d, %x, from %v", n, control[:size], netip.AddrFrom16(from.(*unix.SockaddrInet6).Addr))
	}
	s.repeat(12, setOption, echo)
	s.logf("connect over IPv4: %v", unix.Connect(fd, destinations[0]))

	stream, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM, 0)
	mustDo(err)
	s.setSlot(1, stream)
	_, err = unix.GetsockoptInt(stream, unix.IPPROTO_UDP, unix.UDP_SEGMENT)
	s.logf("UDP_SEGMENT of a TCP socket: %v", err)
}

// zeroControl returns a control message with the integer 0.
func zeroControl(level, kind int32) []byte {
	const size = 4
	b := make([]byte, unix.CmsgSpace(size))
	h := (*unix.Cmsghdr)(unsafe.Pointer(&b[0]))
	h.Level = level
	h.Type = kind
	h.SetLen(unix.CmsgLen(size))
	return b
}
