package kernel

import (
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// socketObject is a socket. Addresses are encoded as in struct sockaddr.
type socketObject interface {
	object
	bind(own []byte) syscall.Errno
	listen() syscall.Errno
	// accept and connect never wait. If connect returns EINPROGRESS, the socket becomes ready for
	// writing when the result is known, and failure returns it.
	accept() (socketObject, syscall.Errno)
	connect(to []byte) syscall.Errno
	shutdown(receiving, sending bool) syscall.Errno
	own() []byte
	peer() []byte // nil if not connected
	send(b, to []byte) (int, syscall.Errno)
	receive(b []byte) (n int, from []byte, err syscall.Errno)
	kind() int32            // such as SOCK_STREAM
	failure() syscall.Errno // SO_ERROR
}

// socket creates an IP socket, a Unix socket, or a netlink socket for the interfaces of the
// machine.
func socket(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	domain, kind, protocol := c.Args[0], c.Args[1]&0xf, c.Args[2]
	flags := unix.O_RDWR | int(c.Args[1])&unix.SOCK_NONBLOCK
	internet := domain == unix.AF_INET || domain == unix.AF_INET6
	switch {
	case protocol == unix.IPPROTO_MPTCP:
		return 0, unix.EPROTONOSUPPORT // package net works without it
	case domain == unix.AF_NETLINK && protocol == unix.NETLINK_ROUTE:
		return p.add(&netlink{process: p}, flags), 0
	case domain == unix.AF_UNIX && localKind(kind):
		return p.add(&local{process: p, sort: int32(kind)}, flags), 0
	case internet && kind == unix.SOCK_STREAM && (protocol == 0 || protocol == unix.IPPROTO_TCP):
		return p.add(&inet{Endpoint: p.Net.NewEndpoint(false), ipv6: domain == unix.AF_INET6}, flags), 0
	case internet && kind == unix.SOCK_DGRAM && (protocol == 0 || protocol == unix.IPPROTO_UDP):
		return p.add(&inet{Endpoint: p.Net.NewEndpoint(true), ipv6: domain == unix.AF_INET6}, flags), 0
	case internet && kind == unix.SOCK_RAW:
		return 0, unix.EPERM // only root may
	}
	return p.refuse(c)
}

// socketObject returns the socket to which a call refers.
func (p *Process) socketObject(c detrt.Call) (socketObject, *descriptor, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return nil, nil, err
	}
	t, ok := d.object.(socketObject)
	if !ok {
		return nil, nil, unix.ENOTSOCK
	}
	return t, d, 0
}

// writeAddress writes an address and its length to the addresses in two arguments.
func writeAddress(c detrt.Call, arg, length int, a []byte) {
	if c.Args[arg] == 0 || c.Args[length] == 0 {
		return
	}
	room := *(*uint32)(c.Pointer(length))
	c.Write(arg, a[:min(uint32(len(a)), room)])
	put(c, length, uint32(len(a)))
}

func bind(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, _, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	return 0, t.bind(c.Bytes(1, c.Args[2]))
}

func listen(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, _, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	return 0, t.listen()
}

func accept(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	var accepted socketObject
	err = d.retryBlocking(false, false, func() (e syscall.Errno) {
		accepted, e = t.accept()
		return e
	})
	if err != 0 {
		return 0, err
	}
	writeAddress(c, 1, 2, accepted.peer())
	return p.add(accepted, unix.O_RDWR|int(c.Args[3])&unix.SOCK_NONBLOCK), 0
}

func connect(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	to := c.Bytes(1, c.Args[2])
	err = d.retryBlocking(true, false, func() syscall.Errno { return t.connect(to) })
	if err != unix.EINPROGRESS || d.flags&unix.O_NONBLOCK != 0 {
		return 0, err
	}
	for wait := d.object.(waiter).ready(true); wait != nil; wait = d.object.(waiter).ready(true) {
		<-wait
	}
	return 0, t.failure()
}

func getsockname(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, _, err := p.socketObject(c)
	if err == 0 {
		writeAddress(c, 1, 2, t.own())
	}
	return 0, err
}

func getpeername(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, _, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	peer := t.peer()
	if peer == nil {
		return 0, unix.ENOTCONN
	}
	writeAddress(c, 1, 2, peer)
	return 0, 0
}

func shutdown(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, _, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	how := c.Args[1]
	return 0, t.shutdown(how == unix.SHUT_RD || how == unix.SHUT_RDWR, how == unix.SHUT_WR || how == unix.SHUT_RDWR)
}

// getsockopt returns options. Options without an effect here are zero.
func getsockopt(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, _, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	value := int32(0)
	switch o := (option{c.Args[1], c.Args[2]}); o {
	case general(unix.SO_ERROR):
		value = int32(t.failure())
	case general(unix.SO_TYPE):
		value = t.kind()
	case general(unix.SO_RCVBUF), general(unix.SO_SNDBUF):
		value = 212992 // Linux's default
	case option{unix.IPPROTO_TCP, unix.TCP_NODELAY}:
		value = 1
	case general(unix.SO_PEERCRED):
		put(c, 3, unix.Ucred{Pid: pid, Uid: user, Gid: user})
		put(c, 4, uint32(unix.SizeofUcred))
		return 0, 0
	case option{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY}:
		if s, ok := t.(*inet); ok && s.only {
			value = 1
		}
	default:
		if !slices.Contains(zero, o) {
			return p.refuse(c)
		}
		c.Write(3, make([]byte, *(*uint32)(c.Pointer(4))))
		return 0, 0
	}
	put(c, 3, value)
	put(c, 4, uint32(4))
	return 0, 0
}

// option identifies an option of a socket.
type option struct{ level, name uintptr }

// general returns an option that all kinds of sockets have.
func general(name uintptr) option { return option{unix.SOL_SOCKET, name} }

// zero lists the options with the value 0.
var zero = []option{
	{unix.SOL_SOCKET, unix.SO_LINGER}, {unix.SOL_SOCKET, unix.SO_RCVTIMEO}, {unix.SOL_SOCKET, unix.SO_SNDTIMEO},
	{unix.SOL_SOCKET, unix.SO_REUSEADDR}, {unix.SOL_SOCKET, unix.SO_KEEPALIVE}, {unix.SOL_SOCKET, unix.SO_BROADCAST},
	{unix.IPPROTO_TCP, unix.TCP_INFO}, {unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT},
}

// setsockopt accepts options that have no effect here, such as buffer sizes and keepalive, on all
// sockets.
func setsockopt(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, _, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	s, ok := t.(*inet)
	if !ok {
		if c.Args[1] == unix.SOL_SOCKET && c.Args[2] == unix.SO_PASSCRED {
			return p.refuse(c)
		}
		return 0, 0
	}
	switch level, option := c.Args[1], c.Args[2]; {
	case level == unix.IPPROTO_IPV6 && option == unix.IPV6_V6ONLY:
		s.only = *(*int32)(c.Pointer(3)) != 0
	case level == unix.SOL_SOCKET && option == unix.SO_LINGER:
		l := (*unix.Linger)(c.Pointer(3))
		if l.Onoff != 0 && l.Linger != 0 {
			return p.refuse(c) // Close would wait
		}
		s.Abrupt(l.Onoff != 0)
	case level == unix.IPPROTO_IP && (option == unix.IP_ADD_MEMBERSHIP || option == unix.IP_ADD_SOURCE_MEMBERSHIP),
		level == unix.IPPROTO_IPV6 && option == unix.IPV6_JOIN_GROUP:
		return p.refuse(c)
	}
	return 0, 0
}
