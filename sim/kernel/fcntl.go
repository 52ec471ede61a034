package kernel

import (
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

func fcntl(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	switch c.Args[1] {
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		// The requested minimum is ignored: new descriptor numbers are higher than programs usually ask for.
		return p.duplicate(d, c.Args[1] == unix.F_DUPFD_CLOEXEC), 0
	case unix.F_GETFD:
		if d.closeOnExec {
			return unix.FD_CLOEXEC, 0
		}
		return 0, 0
	case unix.F_SETFD:
		d.closeOnExec = c.Args[2]&unix.FD_CLOEXEC != 0
		return 0, 0
	case unix.F_GETFL:
		return uintptr(d.flags), 0
	case unix.F_SETFL:
		return 0, p.setFlags(c, d.description, int(c.Args[2]))
	case unix.F_GETLK, unix.F_SETLK, unix.F_SETLKW, unix.F_OFD_GETLK, unix.F_OFD_SETLK, unix.F_OFD_SETLKW:
		return 0, rangeLock(p, c, d)
	case unix.F_GETPIPE_SZ, unix.F_SETPIPE_SZ:
		e, ok := d.object.(*pipeEnd)
		if !ok {
			return 0, unix.EBADF
		}
		if c.Args[1] == unix.F_SETPIPE_SZ {
			err = e.resize(uint32(c.Args[2]))
		}
		return uintptr(e.size), err
	}
	return p.unsupportedCall(c)
}

// setFlags changes the flags that can change after open. Linux ignores the others.
func (p *Process) setFlags(c detrt.Call, d *description, flags int) syscall.Errno {
	const settable = unix.O_APPEND | unix.O_NONBLOCK | unix.O_DIRECT | unix.O_NOATIME
	r, isFile := d.object.(*regularFile)
	switch {
	case flags&unix.O_ASYNC != 0:
		return p.unsupportedFeature(c, "the flag O_ASYNC")
	case flags&^d.flags&unix.O_DIRECT != 0 && !isFile:
		return p.unsupportedFeature(c, "the flag O_DIRECT for anything but regular files on the disk")
	}
	if d.flags = d.flags&^settable | flags&settable; isFile {
		r.flags = d.flags
		r.file.SetAppend(flags&unix.O_APPEND != 0)
	}
	return 0
}

// Requests of ioctl that package unix does not name.
const (
	fionread = unix.TIOCINQ
	fionbio  = 0x5421
	fionclex = 0x5450
	fioclex  = 0x5451
	fioasync = 0x5452
)

// ioctl handles FIONBIO, FIOCLEX, FIONCLEX, FIONREAD and, for TCP and UDP, SIOCOUTQ. It reports FIOASYNC as
// unsupported, and on a socket also SIOC requests that it does not handle. The rest, such as requests for terminals,
// fail with ENOTTY.
func ioctl(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const socketRequests = 0x89
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	_, isSocket := d.object.(socketObject)
	switch request := uint32(c.Args[1]); {
	case request == fionbio:
		if d.flags &^= unix.O_NONBLOCK; *(*int32)(c.Pointer(2)) != 0 {
			d.flags |= unix.O_NONBLOCK
		}
		return 0, 0
	case request == fioclex, request == fionclex:
		d.closeOnExec = request == fioclex
		return 0, 0
	case request == fionread:
		if sock, ok := d.object.(socketObject); ok && sock.listening() {
			return 0, unix.EINVAL
		}
		if o, ok := d.object.(interface{ unread() int }); ok {
			put(c, 2, int32(o.unread()))
			return 0, 0
		}
	case request == unix.SIOCOUTQ && isSocket:
		s, ok := d.object.(*inet)
		if !ok {
			return 0, p.unsupportedFeature(c, "the request SIOCOUTQ for sockets other than TCP and UDP")
		}
		put(c, 2, int32(s.Status().Unsent))
		return 0, 0
	case request == fioasync, request>>8 == socketRequests && isSocket:
		return 0, p.unsupportedFeature(c, fmt.Sprintf("the request %#x of ioctl", request))
	}
	return 0, unix.ENOTTY
}
