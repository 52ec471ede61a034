package kernel

import (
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
	return d.hints.handle(p, c)
}

// fcntlHints are settings of a description that have no effect, except that the owner and the signal apply to a pipe with O_ASYNC.
type fcntlHints struct {
	owner, signal uintptr
	writeLifetime uint64
}

// handle handles the commands of fcntl for the hints. All others fail as in a kernel without leases, seals and dnotify.
func (h *fcntlHints) handle(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	switch c.Args[1] {
	case unix.F_SETOWN:
		h.owner = c.Args[2]
	case unix.F_GETOWN:
		return h.owner, 0
	case unix.F_SETSIG:
		h.signal = c.Args[2]
	case unix.F_GETSIG:
		return h.signal, 0
	case unix.F_SET_RW_HINT:
		h.writeLifetime = *(*uint64)(c.Pointer(2))
	case unix.F_GET_RW_HINT:
		put(c, 2, h.writeLifetime)
	default:
		return 0, p.reportVariant(fcntlCommands, "command %d", c.Args[1])
	}
	return 0, 0
}

// setFlags changes the flags that can change after open. Linux ignores the others.
func (p *Process) setFlags(c detrt.Call, d *description, flags int) syscall.Errno {
	const settable = unix.O_APPEND | unix.O_NONBLOCK | unix.O_DIRECT | unix.O_NOATIME
	r, isFile := d.object.(*regularFile)
	e, isPipe := d.object.(*pipeEnd)
	switch {
	case flags&^d.flags&unix.O_ASYNC != 0 && !isPipe:
		return p.unsupportedFeature(c, "the flag O_ASYNC of F_SETFL, except for pipes")
	case flags&^d.flags&unix.O_DIRECT != 0 && !isFile:
		return unix.EINVAL
	}
	if isPipe {
		e.setAsync(p, d, flags&unix.O_ASYNC != 0)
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

// refusedRequests names the requests of ioctl for sockets that every kernel answers, and that are not simulated.
var refusedRequests = map[uint32]string{
	unix.SIOCATMARK:     "SIOCATMARK",
	unix.SIOCGARP:       "SIOCGARP",
	unix.SIOCGIFADDR:    "SIOCGIFADDR",
	unix.SIOCGIFBRDADDR: "SIOCGIFBRDADDR",
	unix.SIOCGIFCONF:    "SIOCGIFCONF",
	unix.SIOCGIFDSTADDR: "SIOCGIFDSTADDR",
	unix.SIOCGIFFLAGS:   "SIOCGIFFLAGS",
	unix.SIOCGIFHWADDR:  "SIOCGIFHWADDR",
	unix.SIOCGIFINDEX:   "SIOCGIFINDEX",
	unix.SIOCGIFMAP:     "SIOCGIFMAP",
	unix.SIOCGIFMETRIC:  "SIOCGIFMETRIC",
	unix.SIOCGIFMTU:     "SIOCGIFMTU",
	unix.SIOCGIFNAME:    "SIOCGIFNAME",
	unix.SIOCGIFNETMASK: "SIOCGIFNETMASK",
	unix.SIOCGIFTXQLEN:  "SIOCGIFTXQLEN",
	unix.SIOCGSTAMP:     "SIOCGSTAMP",
	unix.SIOCGSTAMPNS:   "SIOCGSTAMPNS",
	unix.SIOCOUTQNSD:    "SIOCOUTQNSD",
}

// isForTerminals reports whether a request of ioctl is one for terminals. For other files, these fail on Linux too.
func isForTerminals(request uint32) bool {
	const groupShift = 8
	return byte(request>>groupShift) == 'T'
}

// ioctl handles FIONBIO, FIOCLEX, FIONCLEX, FIONREAD and, for TCP and UDP, SIOCOUTQ. It refuses FIOASYNC and
// refusedRequests. The rest, such as requests for terminals and drivers, fail with ENOTTY.
func ioctl(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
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
	case request == fioasync:
		return 0, p.unsupportedFeature(c, "the request FIOASYNC")
	case isSocket && refusedRequests[request] != "":
		return 0, p.unsupportedFeature(c, "the request "+refusedRequests[request])
	case !isForTerminals(request):
		return 0, p.reportVariant(ioctlRequests, "request %#x", request)
	}
	return 0, unix.ENOTTY
}
