package kernel

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

func sendto(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	sock, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	var to []byte
	if c.Args[4] != 0 {
		to = c.Bytes(4, c.Args[5])
	}
	return writeResult(d.writeAll(c.Bytes(1, c.Args[2]), c.Args[3]&unix.MSG_DONTWAIT != 0,
		func(b []byte) (int, syscall.Errno) { return sock.send(b, to) }))
}

func (d *descriptor) receiveBlocking(sock socketObject, b []byte, flags uintptr) (r receiveResult, err syscall.Errno) {
	err = d.retryBlocking(false, flags&unix.MSG_DONTWAIT != 0, func() (e syscall.Errno) {
		r, e = sock.receive(b, flags&unix.MSG_PEEK != 0)
		return e
	})
	return r, err
}

func recvfrom(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	sock, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	b := c.Buffer(1, c.Args[2])
	r, err := d.receiveBlocking(sock, b, c.Args[3])
	if err != 0 {
		return 0, err
	}
	n := min(r.size, len(b))
	c.Fill(1, b[:n])
	writeAddress(c, 4, 5, r.from)
	return uintptr(n), 0
}

// messageHeader returns the header of a message. The header and its buffers may lie on the caller's stack,
// which may move, so callers read them again after a call that may wait.
func messageHeader(c detrt.Call) *unix.Msghdr { return (*unix.Msghdr)(c.Pointer(1)) }

func messageVectors(c detrt.Call) []unix.Iovec {
	if h := messageHeader(c); h.Iovlen > 0 {
		return unsafe.Slice(h.Iov, h.Iovlen)
	}
	return nil
}

func sendmsg(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	sock, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	from, err := p.sourceAddress(c)
	if err != 0 {
		return 0, err
	}
	var to []byte
	if h := messageHeader(c); h.Name != nil {
		to = append(to, unsafe.Slice(h.Name, h.Namelen)...)
	}
	dontWait := c.Args[2]&unix.MSG_DONTWAIT != 0
	return writeResult(d.writeAll(gather(messageVectors(c)), dontWait, func(b []byte) (int, syscall.Errno) {
		if s, ok := sock.(*inet); ok {
			return s.sendFrom(b, from, to)
		}
		return sock.send(b, to)
	}))
}

func recvmsg(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	sock, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	b := make([]byte, totalLen(messageVectors(c)))
	r, err := d.receiveBlocking(sock, b, c.Args[2])
	if err != 0 {
		return 0, err
	}
	n := min(r.size, len(b))
	scatter(messageVectors(c), b[:n])
	h := messageHeader(c)
	h.Flags = 0
	if r.size > n {
		h.Flags = unix.MSG_TRUNC
	}
	putControl(h, controlMessages(d, r.to))
	if h.Name != nil {
		h.Namelen = uint32(copy(unsafe.Slice(h.Name, h.Namelen), r.from))
	}
	return uintptr(n), 0
}
