package kernel

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// callFormat describes how the error for an unsupported system call (Refusal) prints that call.
type callFormat struct {
	name      string
	formatArg func(detrt.Call) string // formats the most informative argument; nil: none
	feature   string                  // the missing feature, unless the handler names it; "": the call itself
}

// calls describes calls that are unsupported, always or with some arguments. A call that is missing here is printed
// by its number, which depends on the architecture.
var calls = map[uintptr]callFormat{
	unix.SYS_OPENAT:            {"openat", stringArg1, ""},
	unix.SYS_LINKAT:            {"linkat", stringArg1, ""},
	unix.SYS_FCHMOD:            {"fchmod", nil, ""},
	unix.SYS_IOCTL:             {"ioctl", nil, ""},
	unix.SYS_PIPE2:             {"pipe2", nil, ""},
	unix.SYS_DUP3:              {"dup3", nil, ""},
	unix.SYS_MADVISE:           {"madvise", nil, ""},
	unix.SYS_CLOCK_GETTIME:     {"clock_gettime", nil, ""},
	unix.SYS_CLOCK_GETRES:      {"clock_getres", nil, ""},
	unix.SYS_PRLIMIT64:         {"prlimit", nil, ""},
	unix.SYS_WAIT4:             {"wait4", nil, ""},
	unix.SYS_SYNCFS:            {"syncfs", nil, ""},
	unix.SYS_PREADV:            {"preadv", nil, ""},
	unix.SYS_PWRITEV:           {"pwritev", nil, ""},
	unix.SYS_MEMFD_CREATE:      {"memfd_create", nil, ""},
	unix.SYS_STATX:             {"statx", stringArg1, ""},
	unix.SYS_INOTIFY_ADD_WATCH: {"inotify_add_watch", stringArg1, ""},
	unix.SYS_EPOLL_CREATE1:     {"epoll_create1", nil, "epoll (the poller of package net works without it)"},
	unix.SYS_PPOLL:             {"ppoll", nil, "poll (the poller of package net works without it)"},
	unix.SYS_EVENTFD2:          {"eventfd2", nil, ""},
	unix.SYS_TIMERFD_CREATE:    {"timerfd_create", nil, ""},
	unix.SYS_MMAP:              {"mmap", nil, ""},
	unix.SYS_MREMAP:            {"mremap", nil, ""},
	unix.SYS_FCNTL:             {"fcntl", intArg1, "this command of fcntl"},
	unix.SYS_SOCKET:            {"socket", socketArgs, "sockets of this kind (it has TCP, UDP and Unix sockets)"},
	unix.SYS_SETSOCKOPT:        {"setsockopt", sockoptArgs, ""},
	unix.SYS_GETSOCKOPT:        {"getsockopt", sockoptArgs, ""},
	unix.SYS_SENDTO:            {"sendto", destination, ""},
	unix.SYS_RECVFROM:          {"recvfrom", nil, ""},
	unix.SYS_SENDMSG:           {"sendmsg", nil, ""},
	unix.SYS_RECVMSG:           {"recvmsg", nil, ""},
	unix.SYS_SENDMMSG:          {"sendmmsg", nil, ""},
	unix.SYS_RECVMMSG:          {"recvmmsg", nil, ""},
	unix.SYS_EXECVE:            {"execve", stringArg0, "a way to replace the program of a process"},
	unix.SYS_CLOCK_NANOSLEEP:   {"clock_nanosleep", nil, ""},
	unix.SYS_SYNC:              {"sync", nil, "a sync of all files at once"},
	unix.SYS_SETUID:            {"setuid", intArg0, "other users"},
	unix.SYS_SETGID:            {"setgid", intArg0, "other groups"},
	unix.SYS_PTRACE:            {"ptrace", nil, ""},
	unix.SYS_MOUNT:             {"mount", stringArg1, "other file systems"},
	detrt.Spawn:                {"command", commandName, ""},
}

// These functions format the argument whose index ends their name.

func stringArg0(c detrt.Call) string { return c.Text(0) }
func stringArg1(c detrt.Call) string { return c.Text(1) }
func intArg0(c detrt.Call) string    { return fmt.Sprint(c.Args[0]) }
func intArg1(c detrt.Call) string    { return fmt.Sprint(c.Args[1]) }

// commandName formats the file that a process starts.
func commandName(c detrt.Call) string {
	file, _, _ := c.Command()
	return file
}

// sockoptArgs formats the level and option of setsockopt and getsockopt.
func sockoptArgs(c detrt.Call) string { return fmt.Sprintf("%d %d", c.Args[1], c.Args[2]) }

// socketArgs formats the domain, type and protocol of a socket call.
func socketArgs(c detrt.Call) string { return fmt.Sprintf("%d %d %d", c.Args[0], c.Args[1], c.Args[2]) }

// destination formats the destination address of sendto. It returns "" unless that is an IPv4 address.
func destination(c detrt.Call) string {
	b := c.Bytes(4, min(c.Args[5], unix.SizeofSockaddrAny))
	if len(b) < unix.SizeofSockaddrInet4 || binary.NativeEndian.Uint16(b) != unix.AF_INET {
		return ""
	}
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:])), binary.BigEndian.Uint16(b[2:])).String()
}

// describe returns the name of a call with its most informative argument.
func describe(c detrt.Call) string {
	info, ok := calls[c.Number]
	switch {
	case !ok:
		return fmt.Sprintf("system call %d", c.Number)
	case info.formatArg == nil:
		return info.name
	}
	return strings.TrimSpace(info.name + " " + info.formatArg(c))
}
