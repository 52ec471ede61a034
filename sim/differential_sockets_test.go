package sim_test

import (
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

// anyPort returns the loopback address with a port that the kernel chooses. A sequence sends only to ports that
// it has bound itself.
func anyPort() *unix.SockaddrInet4 { return &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}} }

func newSocket(kind int) int {
	fd, err := unix.Socket(unix.AF_INET, kind|unix.SOCK_NONBLOCK, 0)
	mustDo(err)
	return fd
}

func addressOf(fd int) unix.Sockaddr {
	a, err := unix.Getsockname(fd)
	mustDo(err)
	return a
}

func (s *sequence) send() {
	slot, fd := s.slot()
	b := s.payload(pick(s, 0, 1, 5, 20))
	if kind, _ := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TYPE); kind == unix.SOCK_SEQPACKET && len(b) == 0 {
		return // whether an empty packet counts as unread data depends on the version of Linux
	}
	n, err := unix.Write(fd, b)
	s.logf("write(#%d, %q): %d, %v", slot, b, n, err)
}

func (s *sequence) receive() {
	slot, fd := s.slot()
	b := make([]byte, pick(s, 1, 4, 100))
	if flags := pick(s, -1, 0, unix.MSG_PEEK); flags >= 0 {
		n, _, recvFlags, _, err := unix.Recvmsg(fd, b, nil, flags)
		s.logf("recvmsg(#%d, %d, %#x): %q, %#x, %v", slot, len(b), flags, b[:max(n, 0)], recvFlags, err)
		return
	}
	n, err := unix.Read(fd, b)
	s.logf("read(#%d, %d): %q, %v", slot, len(b), b[:max(n, 0)], err)
}

func (s *sequence) shutdown() {
	slot, fd := s.slot()
	how := pick(s, unix.SHUT_RD, unix.SHUT_WR, unix.SHUT_WR, unix.SHUT_RDWR)
	s.logf("shutdown(#%d, %d): %v", slot, how, unix.Shutdown(fd, how))
}

func (s *sequence) socketError() {
	slot, fd := s.slot()
	pending, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
	_, peerErr := unix.Getpeername(fd)
	s.logf("SO_ERROR of #%d: %v, %v; getpeername: %v", slot, unix.Errno(pending), err, peerErr)
}

// unread describes the number of unread bytes (SIOCINQ) of the descriptors in the slots.
func (s *sequence) unread() string {
	var b strings.Builder
	for slot, fd := range s.fds {
		if n, err := unix.IoctlGetUint32(fd, unix.SIOCINQ); err == nil {
			fmt.Fprintf(&b, " #%d has %d unread", slot, n)
		}
	}
	return b.String()
}

// tcpStates describes the states and queues of the TCP sockets in the slots.
func (s *sequence) tcpStates() string {
	var b strings.Builder
	for slot, fd := range s.fds {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err != nil {
			continue
		}
		switch info.State {
		case unix.BPF_TCP_LISTEN:
			fmt.Fprintf(&b, " #%d listens, %d queued", slot, info.Unacked)
		case unix.BPF_TCP_ESTABLISHED: // the peer may not be in a slot yet, so report the sender's queue
			unacked, err := unix.IoctlGetUint32(fd, unix.SIOCOUTQ)
			fmt.Fprintf(&b, " #%d has %d unacknowledged, %v", slot, unacked, err)
		case unix.BPF_TCP_FIN_WAIT1, unix.BPF_TCP_FIN_WAIT2: // treated alike, so as not to wait for a delayed ACK
			fmt.Fprintf(&b, " #%d has sent its FIN", slot)
		default:
			fmt.Fprintf(&b, " #%d in state %d", slot, info.State)
		}
	}
	return b.String() + ";" + s.unread()
}

func tcpCalls(s *sequence) {
	// Slot 0 holds the server. It keeps its port until it is closed, and is never reopened.
	server := newSocket(unix.SOCK_STREAM)
	mustDo(unix.SetsockoptInt(server, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1))
	mustDo(unix.Bind(server, anyPort()))
	s.setSlot(0, server)
	withAwait := func(step func()) func() {
		return func() {
			step()
			s.await(s.tcpStates)
		}
	}
	freeSlot := func() int {
		slot := 1 + s.IntN(len(s.fds)-1)
		s.setSlot(slot, -1)
		s.await(s.tcpStates)
		return slot
	}
	listen := withAwait(func() { s.logf("listen(#0): %v", unix.Listen(s.fds[0], 100)) })
	connect := withAwait(func() {
		if s.fds[0] < 0 {
			return
		}
		slot := freeSlot()
		s.setSlot(slot, newSocket(unix.SOCK_STREAM))
		mustDo(unix.SetsockoptInt(s.fds[slot], unix.IPPROTO_TCP, unix.TCP_NODELAY, 1))
		s.logf("connect(#%d): %v", slot, unix.Connect(s.fds[slot], addressOf(server)))
	})
	accept := withAwait(func() {
		slot := freeSlot()
		fd, _, err := unix.Accept4(s.fds[0], unix.SOCK_NONBLOCK)
		s.logf("#%d = accept: %v", slot, err)
		if err == nil {
			s.setSlot(slot, fd)
		}
	})
	send, receive := withAwait(s.send), withAwait(s.receive)
	shutdown := withAwait(func() {
		slot, fd := s.slot()
		how := pick(s, unix.SHUT_RD, unix.SHUT_WR, unix.SHUT_WR, unix.SHUT_RDWR)
		if slot > 0 { // shutting down the server would release its port
			s.logf("shutdown(#%d, %d): %v", slot, how, unix.Shutdown(fd, how))
		}
	})
	closeSocket := withAwait(func() {
		slot, fd := s.slot()
		if s.IntN(3) == 0 {
			err := unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1})
			s.logf("SO_LINGER of #%d: %v", slot, err)
		}
		if slot > 0 || s.IntN(4) == 0 {
			s.logf("close(#%d)", slot)
			s.setSlot(slot, -1)
		}
	})
	s.repeat(2, connect, send, receive, accept, s.socketError)
	listen()
	for range 4 {
		connect()
		s.repeat(1, accept, accept, accept, send)
		s.repeat(12, send, send, send, receive, receive, receive, shutdown, closeSocket, s.socketError)
	}
}

func udpCalls(s *sequence) {
	for slot := range s.fds {
		s.setSlot(slot, newSocket(unix.SOCK_DGRAM))
		mustDo(unix.Bind(s.fds[slot], anyPort()))
	}
	peers := map[int]int{}
	send := func() {
		from, fd := s.slot()
		to, target := s.slot()
		peer, connected := peers[from]
		if connected {
			to, target = peer, s.fds[peer]
		}
		if n, _ := unix.IoctlGetUint32(target, unix.SIOCINQ); n > 0 {
			return // SIOCINQ reports only the first datagram, so await could not detect a second one
		}
		b := s.payload(pick(s, 1, 5, 20, 65508))
		n, err := unix.SendmsgN(fd, b, nil, addressOf(target), 0)
		s.logf("sendmsg(#%d, %.20q, #%d): %d, %v", from, b, to, n, err)
		if targetPeer, targetConnected := peers[to]; err == nil && targetConnected && targetPeer != from && connected {
			s.await(func() string { // wait for the ICMP port unreachable error
				pending, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
				return fmt.Sprint("SO_ERROR: ", pending, err)
			})
		}
		s.await(s.unread)
	}
	// All calls of connect precede the first send, so that none races with a datagram in flight: await cannot detect
	// the arrival of a rejected datagram from an unconnected socket.
	s.repeat(3, func() {
		from, fd := s.slot()
		to, target := s.slot()
		peers[from] = to
		s.logf("connect(#%d, #%d): %v", from, to, unix.Connect(fd, addressOf(target)))
	})
	s.repeat(60, send, send, s.receive, s.receive, s.socketError, func() {
		slot, fd := s.slot()
		on := s.IntN(2)
		if n, _ := unix.IoctlGetUint32(fd, unix.SIOCINQ); n == 0 { // the option applies when a datagram arrives
			s.logf("IP_PKTINFO of #%d = %d: %v", slot, on, unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_PKTINFO, on))
		}
	}, func() {
		slot, fd := s.slot()
		control := make([]byte, 64)
		n, size, flags, _, err := unix.Recvmsg(fd, make([]byte, 10), control, 0)
		clear(control[unix.SizeofCmsghdr:][:4]) // the index of the interface
		s.logf("recvmsg(#%d): %d, %x, %#x, %v", slot, n, control[:size], flags, err)
	})
}

// pairCalls uses pipes and Unix sockets, which deliver without delay.
func pairCalls(s *sequence) {
	kind := pick(s, 0, unix.SOCK_STREAM, unix.SOCK_STREAM, unix.SOCK_DGRAM, unix.SOCK_SEQPACKET) // 0: a pipe
	var pair [2]int
	var err error
	if kind == 0 {
		err = unix.Pipe2(pair[:], unix.O_NONBLOCK)
	} else {
		pair, err = unix.Socketpair(unix.AF_UNIX, kind|unix.SOCK_NONBLOCK, 0)
	}
	s.logf("a pair of kind %d: %v", kind, err)
	s.fds = pair[:]
	for range 3 {
		s.repeat(15, s.send, s.send, s.receive, s.receive, s.socketError, func() { s.logf("%s", s.unread()) }, func() {
			slot, fd := s.slot()
			_, err := unix.Seek(fd, 0, 0)
			_, preadErr := unix.Pread(fd, make([]byte, 1), 0)
			s.logf("lseek, pread, fsync, ftruncate of #%d: %v, %v, %v, %v", slot,
				err, preadErr, unix.Fsync(fd), unix.Ftruncate(fd, 0))
		})
		if kind != unix.SOCK_DGRAM { // the behavior of a datagram socket with a closed peer is undocumented
			s.repeat(1, s.shutdown, s.close)
		}
	}
}

// bindCalls tries to bind two sockets to the same port, with random reuse options.
func bindCalls(s *sequence) {
	kind := pick(s, unix.SOCK_STREAM, unix.SOCK_DGRAM)
	address := unix.Sockaddr(anyPort())
	for slot := range 2 {
		fd := newSocket(kind)
		s.setSlot(slot, fd)
		if slot == 0 { // bind first: with the reuse options set, Linux could choose another program's port
			mustDo(unix.Bind(fd, address))
			address = addressOf(fd)
		}
		reuseAddr, reusePort := s.IntN(2), s.IntN(2)
		mustDo(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, reuseAddr))
		mustDo(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, reusePort))
		err := unix.Bind(fd, address)
		s.logf("bind(#%d) of kind %d, SO_REUSEADDR %d, SO_REUSEPORT %d: %v", slot, kind, reuseAddr, reusePort, err)
		if (slot == 0 || err == nil) && s.IntN(2) == 0 {
			s.logf("listen(#%d): %v", slot, unix.Listen(fd, 1))
		}
	}
	s.repeat(2, func() {
		slot := s.IntN(2)
		if addressOf(s.fds[slot]).(*unix.SockaddrInet4).Port != 0 {
			s.logf("listen(#%d): %v", slot, unix.Listen(s.fds[slot], 1))
		}
	})
}

// optionCalls sets socket options and reads them back. It avoids the defaults and buffer size limits that depend
// on the machine's configuration.
func optionCalls(s *sequence) {
	unixSocket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	mustDo(err)
	s.fds = []int{newSocket(unix.SOCK_STREAM), newSocket(unix.SOCK_DGRAM), unixSocket}
	s.repeat(40, func() {
		slot, fd := s.slot()
		o := pick(s, [][2]int{
			{unix.SOL_SOCKET, unix.SO_KEEPALIVE}, {unix.SOL_SOCKET, unix.SO_REUSEADDR}, {unix.SOL_SOCKET, unix.SO_BROADCAST},
			{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE}, {unix.IPPROTO_TCP, unix.TCP_KEEPINTVL}, {unix.IPPROTO_TCP, unix.TCP_KEEPCNT},
			{unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT}, {unix.IPPROTO_TCP, unix.TCP_NODELAY},
			{unix.IPPROTO_IP, unix.IP_PKTINFO}, {unix.IPPROTO_IPV6, unix.IPV6_V6ONLY},
			{unix.IPPROTO_IP, unix.IP_RECVTOS}, {unix.IPPROTO_IP, unix.IP_MTU_DISCOVER},
			{unix.SOL_SOCKET, unix.SO_RCVBUFFORCE}, {unix.SOL_SOCKET, unix.SO_SNDBUFFORCE},
		}...)
		value, got := pick(s, -1, 0, 1, 5, 6, 127, 128, 32767, 32768), 0
		err := unix.SetsockoptInt(fd, o[0], o[1], value)
		if err == nil {
			got, err = unix.GetsockoptInt(fd, o[0], o[1])
		}
		s.logf("option %v of #%d = %d: %d, %v", o, slot, value, got, err)
	}, func() {
		slot, fd := s.slot()
		name, size := pick(s, unix.SO_RCVBUF, unix.SO_SNDBUF), 4096+s.IntN(60000)
		mustDo(unix.SetsockoptInt(fd, unix.SOL_SOCKET, name, size))
		got, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, name)
		s.logf("buffer %d of #%d = %d: %d, %v", name, slot, size, got, err)
	}, func() {
		slot, fd := s.slot()
		name := pick(s, unix.SO_TYPE, unix.SO_DOMAIN, unix.SO_PROTOCOL, unix.SO_ACCEPTCONN, unix.SO_RCVBUFFORCE)
		got, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, name)
		s.logf("option %d of #%d: %d, %v", name, slot, got, err)
	}, func() {
		slot, fd := s.slot()
		name, value := pick(s, unix.SO_RCVTIMEO, unix.SO_SNDTIMEO),
			unix.Timeval{Sec: s.Int64N(3), Usec: pick[int64](s, 0, 1e6)}
		err := unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, name, &value)
		got, _ := unix.GetsockoptTimeval(fd, unix.SOL_SOCKET, name) // does not fail on an open socket
		s.logf("timeout %d of #%d = %v: %v, %v", name, slot, value, got, err)
	})
}
