package kernel

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// known lists the message flags that are supported or have no effect here.
const known = unix.MSG_DONTWAIT | unix.MSG_NOSIGNAL | unix.MSG_CMSG_CLOEXEC

func sendto(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	if c.Args[3]&^known != 0 {
		return p.refuse(c)
	}
	var to []byte
	if c.Args[4] != 0 {
		to = c.Bytes(4, c.Args[5])
	}
	return d.sends(t, c.Bytes(1, c.Args[2]), to, c.Args[3])
}

func (d *descriptor) sends(t socketObject, b, to []byte, flags uintptr) (n uintptr, err syscall.Errno) {
	err = d.retryBlocking(true, flags&unix.MSG_DONTWAIT != 0, func() syscall.Errno {
		done, e := t.send(b, to)
		n = uintptr(done)
		return e
	})
	return n, err
}

func (d *descriptor) receives(t socketObject, b []byte, flags uintptr) (n int, from []byte, err syscall.Errno) {
	err = d.retryBlocking(false, flags&unix.MSG_DONTWAIT != 0, func() (e syscall.Errno) {
		n, from, e = t.receive(b)
		return e
	})
	return n, from, err
}

func recvfrom(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	if c.Args[3]&^known != 0 {
		return p.refuse(c)
	}
	b := c.Room(1, c.Args[2])
	n, from, err := d.receives(t, b, c.Args[3])
	if err != 0 {
		return 0, err
	}
	c.Fill(1, b[:n])
	writeAddress(c, 4, 5, from)
	return uintptr(n), 0
}

// header returns the header of a message. The header and its buffers may lie on the caller's stack,
// which may move, so callers read them again after a call that may wait.
func header(c detrt.Call) *unix.Msghdr { return (*unix.Msghdr)(c.Pointer(1)) }

func pieces(c detrt.Call) []unix.Iovec {
	if h := header(c); h.Iovlen > 0 {
		return unsafe.Slice(h.Iov, h.Iovlen)
	}
	return nil
}

func sendmsg(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	if c.Args[2]&^known != 0 {
		return p.refuse(c)
	}
	if _, is := t.(*local); is && header(c).Controllen > 0 {
		return p.refuse(c)
	}
	var to []byte
	if h := header(c); h.Name != nil {
		to = append(to, unsafe.Slice(h.Name, h.Namelen)...)
	}
	return d.sends(t, gather(pieces(c)), to, c.Args[2])
}

func recvmsg(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	if c.Args[2]&^known != 0 {
		return p.refuse(c)
	}
	b := make([]byte, room(pieces(c)))
	n, from, err := d.receives(t, b, c.Args[2])
	if err != 0 {
		return 0, err
	}
	scatter(pieces(c), b[:n])
	h := header(c)
	h.Controllen, h.Flags = 0, 0
	if h.Name != nil {
		h.Namelen = uint32(copy(unsafe.Slice(h.Name, h.Namelen), from))
	}
	return uintptr(n), 0
}
