package kernel

import (
	"crypto/rand"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// Process IDs, and the user and group ID. A node's main process has the ID pid, and its parent ppid.
// Child processes (commands) have higher IDs.
const (
	pid    = 2
	ppid   = 1
	userID = 1000
)

// setIDs returns the handler of a call, such as setuid or setresgid, whose n arguments are user or group IDs. It refuses a
// change: with EPERM, a program that is meant to start as root would fail wrongly.
func setIDs(n int) handler {
	return func(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
		for _, id := range c.Args[:n] {
			if int32(id) != -1 && int32(id) != userID {
				return 0, p.unsupportedFeature(c, "other users or groups")
			}
		}
		return 0, 0
	}
}

// getIDs handles getresuid and getresgid.
func getIDs(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	for arg := range 3 {
		put(c, arg, uint32(userID))
	}
	return 0, 0
}

// times reports no usage, like getrusage, and returns the uptime in clock ticks.
func times(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const tick = 10 * time.Millisecond
	put(c, 0, unix.Tms{})
	return uintptr(p.uptime() / tick), 0
}

// uname returns the system's name and release, and the host name.
func uname(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	var u unix.Utsname
	copy(u.Sysname[:], "Linux")
	copy(u.Nodename[:len(u.Nodename)-1], p.Net.Hostname())
	copy(u.Release[:], "6.1.0")
	put(c, 0, u)
	return 0, 0
}

// sysinfo returns the uptime and the size of the memory, which some programs use to size their caches.
func sysinfo(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const memory = 4 << 30
	uptime := int64(p.uptime() / time.Second)
	put(c, 0, unix.Sysinfo_t{Uptime: uptime, Totalram: memory, Freeram: memory / 2, Unit: 1, Procs: 3})
	return 0, 0
}

// getrusage reports no usage, because computation takes no time.
func getrusage(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	put(c, 1, unix.Rusage{})
	return 0, 0
}

func getrandom(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	b := make([]byte, c.Args[1])
	_, _ = rand.Read(b) // never fails
	c.Write(0, b)
	return c.Args[1], 0
}

func exit(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	p.Exit(int(uint8(c.Args[0])))
	return 0, 0
}

func kill(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	return 0, p.kill(c, syscall.Signal(c.Args[1]))
}

func tgkill(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	return 0, p.kill(c, syscall.Signal(c.Args[2]))
}

// kill sends a signal to the process itself or to one of its commands (see spawn). A negative ID means
// a process group; each process leads its own.
func (p *Process) kill(c detrt.Call, s syscall.Signal) syscall.Errno {
	to := int(int32(c.Args[0]))
	if to == 0 { // the caller's group
		to = -pid
	}
	switch id := max(to, -to); {
	case id != pid && p.commands[id] == nil:
		return unix.ESRCH
	case s == 0:
	case s == unix.SIGSTOP:
		return p.unsupportedFeature(c, "SIGSTOP from a process")
	default:
		p.deliver(to, s)
	}
	return 0
}

// deliver sends a signal to a process or, if to is negative, to a process group. It does nothing if there is none.
func (p *Process) deliver(to int, s syscall.Signal) {
	id := max(to, -to)
	if id == pid {
		p.Signal(s)
		return
	}
	command := p.commands[id]
	if command == nil {
		return
	}
	if to < 0 {
		command.signalGroup()
	}
	command.cancel()
	if s == unix.SIGKILL {
		command.kill()
	}
}
