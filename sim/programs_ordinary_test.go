package sim_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The programs in this file make calls of daemons and tuned servers. They print the same on Linux, for any user.

func printFile(name string) {
	b, err := os.ReadFile(name)
	fmt.Printf("%s: %q %v\n", name, b, err)
}

// chosenDescriptors redirects standard output, and copies descriptors to other numbers.
func chosenDescriptors() {
	file, err := unix.Open("log", unix.O_CREAT|unix.O_WRONLY|unix.O_APPEND, 0o600)
	check("open", err)
	saved, err := unix.Dup(1)
	check("dup", err)
	redirect := func(fd int) {
		check("dup2", unix.Dup2(fd, 1))
		_, err := unix.Write(1, []byte("by number, "))
		err2 := os.WriteFile("/dev/stdout", []byte("by name, "), 0) // truncates a file
		_, err3 := unix.Write(1, []byte("again"))
		check("dup2", unix.Dup2(saved, 1))
		fmt.Println("redirected:", err, err2, err3)
	}
	redirect(file)
	printFile("log")
	r, w, err := os.Pipe()
	check("pipe", err)
	redirect(int(w.Fd()))

	const chosen = 200
	check("dup3", unix.Dup3(int(w.Fd()), chosen, unix.O_CLOEXEC))
	flags, err := unix.FcntlInt(chosen, unix.F_GETFD, 0)
	fmt.Println("flags of the copy:", flags, err)
	check("close", w.Close())
	_, err = unix.Write(chosen, []byte(", and by a copy"))
	check("write", err)
	check("dup2", unix.Dup2(file, chosen)) // closes the pipe
	b, err := io.ReadAll(r)
	fmt.Printf("pipe: %q %v\n", b, err)

	check("dup2", unix.Dup2(chosen, saved))
	_, err = unix.Write(saved, []byte("!"))
	check("write", err)
	printFile("log")
	fmt.Println("close:", unix.Close(chosen), unix.Close(chosen))
	fmt.Println("closed source:", unix.Dup2(chosen, file))
	fmt.Println("negative target:", unix.Dup2(file, -1))
	fmt.Println("same number:", unix.Dup3(file, file, 0), unix.Dup2(file, file))
	fmt.Println("unknown flag:", unix.Dup3(file, chosen, unix.O_APPEND))
}

// vectoredTransfers reads and writes with preadv, pwritev and their successors.
func vectoredTransfers() {
	fd, err := unix.Open("f", unix.O_CREAT|unix.O_RDWR, 0o600)
	check("open", err)
	report := func(what string, n int, err error) {
		position, _ := unix.Seek(fd, 0, io.SeekCurrent) // cannot fail
		fmt.Println(what, n, err, "at", position)
	}
	parts := [][]byte{[]byte("ab"), nil, []byte("cde")}
	n, err := unix.Pwritev(fd, parts, 3)
	report("pwritev", n, err)
	for _, offset := range []int64{1, -1, -2} {
		for _, flags := range []int{0, unix.RWF_DSYNC, unix.RWF_APPEND, 1 << 30} {
			if offset == -2 && flags != 0 {
				continue // the order of two errors
			}
			n, err = unix.Pwritev2(fd, parts, offset, flags)
			report(fmt.Sprint("pwritev2 ", offset, flags), n, err)
		}
	}
	printFile("f")
	_, err = unix.Seek(fd, 2, io.SeekStart)
	check("seek", err)
	for _, offset := range []int64{0, 18, 100, -1} {
		into := [][]byte{make([]byte, 2), make([]byte, 4)}
		n, err = unix.Preadv(fd, into, offset)
		report(fmt.Sprintf("preadv %d %q", offset, into), n, err)
		n, err = unix.Preadv2(fd, into, offset, 0)
		report(fmt.Sprintf("preadv2 %d %q", offset, into), n, err)
	}
	pipe := make([]int, 2)
	check("pipe", unix.Pipe(pipe))
	fmt.Println(unix.Pwritev(pipe[1], parts, 0))
	fmt.Println(unix.Pwritev2(pipe[1], parts, -1, 0))
	fmt.Println("syncfs:", unix.Syncfs(pipe[0]), unix.Syncfs(-1))
	fmt.Println("fchmod of a pipe:", unix.Fchmod(pipe[0], 0o600))
	manyVectors(fd)
}

// manyVectors makes each vectored call with as many vectors as Linux allows, and with one more.
func manyVectors(file int) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
	check("socketpair", err)
	for _, count := range []int{1024, 1025} {
		parts := slices.Repeat([][]byte{[]byte("x")}, count)
		fmt.Println(unix.Pwritev(file, parts, 0))
		fmt.Println(unix.Pwritev2(file, parts, 0, 0))
		fmt.Println(unix.Preadv(file, parts, 0))
		fmt.Println(unix.Preadv2(file, parts, 0, 0))
		fmt.Println(unix.Writev(pair[0], parts))
		fmt.Println(unix.Readv(pair[1], parts))
		fmt.Println(unix.SendmsgBuffers(pair[0], parts, nil, nil, 0))
		_, _, _, _, err := unix.RecvmsgBuffers(pair[1], parts, nil, 0)
		fmt.Println("recvmsg:", err)
	}
}

// extendedStat compares statx with stat.
func extendedStat() {
	check("write", os.WriteFile("f", make([]byte, 5000), 0o600))
	check("symlink", os.Symlink("f", "link"))
	for _, name := range []string{"f", "link", ".", "", "none"} {
		for _, flags := range []int{unix.AT_STATX_DONT_SYNC, unix.AT_SYMLINK_NOFOLLOW, unix.AT_EMPTY_PATH} {
			var x unix.Statx_t
			var s unix.Stat_t
			err := unix.Statx(unix.AT_FDCWD, name, flags, unix.STATX_BASIC_STATS, &x)
			_ = unix.Fstatat(unix.AT_FDCWD, name, &s, flags) // after an error both results are zero
			got := fmt.Sprint(x.Ino, x.Mode, x.Nlink, x.Uid, x.Size, x.Blocks, x.Mtime.Sec, x.Mtime.Nsec, unix.Mkdev(x.Dev_major, x.Dev_minor))
			want := fmt.Sprint(s.Ino, s.Mode, s.Nlink, s.Uid, s.Size, s.Blocks, s.Mtim.Sec, s.Mtim.Nsec, s.Dev)
			fmt.Printf("%q %#x: %v, type %#o, fields %#x, like stat: %t\n", name, flags, err, x.Mode&unix.S_IFMT,
				x.Mask&unix.STATX_BASIC_STATS, got == want)
		}
	}
	fmt.Println(unix.Statx(unix.AT_FDCWD, "f", unix.AT_STATX_SYNC_TYPE, 0, &unix.Statx_t{}))
}

// processGroup makes the system call getpgrp where that exists. unix.Getpgrp uses getpgid instead.
func processGroup() int {
	if runtime.GOARCH != "amd64" {
		return unix.Getpgrp()
	}
	const sysGetpgrp = 111
	group, _, _ := unix.Syscall(sysGetpgrp, 0, 0, 0) // cannot fail
	return int(group)
}

// processSettings changes settings of the process or thread that need no privilege, and reads them back.
func processSettings() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	check("setpriority", unix.Setpriority(unix.PRIO_PROCESS, 0, 100))
	fmt.Println(unix.Getpriority(unix.PRIO_PROCESS, 0))
	fmt.Println(unix.Getpriority(7, 0))

	var cpus unix.CPUSet
	check("sched_getaffinity", unix.SchedGetaffinity(0, &cpus))
	fmt.Println("affinity:", cpus.Count() > 0, unix.SchedSetaffinity(0, &cpus), unix.SchedSetaffinity(0, &unix.CPUSet{}))
	fmt.Println("mlockall:", unix.Mlockall(0), unix.Mlockall(unix.MCL_ONFAULT), unix.Munlockall())

	group, err := unix.Getpgid(0)
	fmt.Println("process group:", group == processGroup(), err)
	var slice unix.Timespec
	_, _, errno := unix.Syscall(unix.SYS_SCHED_RR_GET_INTERVAL, 0, uintptr(unsafe.Pointer(&slice)), 0)
	fmt.Println("time slice:", slice.Sec, errno)
	var header unix.CapUserHeader
	var sets [2]unix.CapUserData
	fmt.Println("capget:", unix.Capget(&header, &sets[0]), unix.Capget(&header, &sets[0]), unix.Capget(&header, nil))
	fmt.Println("version of capabilities:", header.Version, unix.Capget(&unix.CapUserHeader{}, nil))

	name := []byte("a name that is too long\x00")
	for _, option := range []uintptr{unix.PR_SET_NAME, unix.PR_GET_NAME} {
		_, _, errno := unix.Syscall(unix.SYS_PRCTL, option, uintptr(unsafe.Pointer(&name[0])), 0)
		fmt.Printf("name: %q %d\n", name, errno)
	}
	for _, c := range []struct {
		set, get int
		value    uintptr
	}{
		{unix.PR_SET_DUMPABLE, unix.PR_GET_DUMPABLE, 0},
		{unix.PR_SET_DUMPABLE, unix.PR_GET_DUMPABLE, 5},
		{unix.PR_SET_KEEPCAPS, unix.PR_GET_KEEPCAPS, 1},
		{unix.PR_SET_NO_NEW_PRIVS, unix.PR_GET_NO_NEW_PRIVS, 1},
		{unix.PR_SET_NO_NEW_PRIVS, unix.PR_GET_NO_NEW_PRIVS, 0},
		{unix.PR_SET_THP_DISABLE, unix.PR_GET_THP_DISABLE, 1},
		{unix.PR_SET_TIMERSLACK, unix.PR_GET_TIMERSLACK, 1000},
		{9999, 9999, 0},
	} {
		setErr := unix.Prctl(c.set, c.value, 0, 0, 0)
		got, getErr := unix.PrctlRetInt(c.get, 0, 0, 0, 0)
		fmt.Println("prctl", c, setErr, got, getErr)
	}
}

// tunedSockets sets options that only tune TCP, and then uses the connection.
func tunedSockets() {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	check("listen", err)
	fd := blockingStream()
	for _, o := range [][3]int{
		{unix.IPPROTO_TCP, unix.TCP_CORK, 5}, {unix.IPPROTO_TCP, unix.TCP_DEFER_ACCEPT, 1},
		{unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, 16384}, {unix.IPPROTO_TCP, unix.TCP_MAXSEG, 1200},
		{unix.IPPROTO_TCP, unix.TCP_MAXSEG, 10}, {unix.IPPROTO_TCP, unix.TCP_SYNCNT, 3},
		{unix.IPPROTO_TCP, unix.TCP_SYNCNT, 0}, {unix.IPPROTO_TCP, unix.TCP_WINDOW_CLAMP, 65536},
		{unix.IPPROTO_TCP, unix.TCP_LINGER2, 5}, {unix.IPPROTO_TCP, unix.TCP_THIN_LINEAR_TIMEOUTS, 1},
		{unix.SOL_SOCKET, unix.SO_INCOMING_CPU, 0}, {unix.SOL_SOCKET, unix.SO_MAX_PACING_RATE, 1 << 30},
		{unix.SOL_SOCKET, unix.SO_RCVLOWAT, 1}, {unix.SOL_SOCKET, unix.SO_SNDLOWAT, 2},
		{unix.IPPROTO_IP, unix.IP_RECVERR, 1}, {unix.IPPROTO_IP, unix.IP_FREEBIND, 1},
		{unix.SOL_SOCKET, 999, 1}, {unix.IPPROTO_TCP, 999, 1},
	} {
		setErr := unix.SetsockoptInt(fd, o[0], o[1], o[2])
		got, getErr := unix.GetsockoptInt(fd, o[0], o[1])
		fmt.Println("option", o, setErr, got, getErr)
	}
	shared := newSocket(unix.SOCK_DGRAM)
	check("SO_REUSEPORT", unix.SetsockoptInt(shared, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1))
	firstSocket := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	fmt.Println("steering:", unix.SetsockoptSockFprog(shared, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_CBPF, &firstSocket))
	fmt.Println("no errors of UDP:", unix.SetsockoptInt(shared, unix.IPPROTO_IP, unix.IP_RECVERR, 0))
	for _, name := range []string{"reno", "none"} {
		setErr := unix.SetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION, name)
		got, getErr := unix.GetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION)
		fmt.Println("congestion control", name, setErr, got, getErr)
	}
	for _, linger := range []unix.Linger{{Onoff: 1}, {Onoff: 7, Linger: 5}, {Linger: 9}, {Onoff: 1, Linger: 3}} {
		setErr := unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &linger)
		got, getErr := unix.GetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER)
		fmt.Println("linger", linger, setErr, got, getErr)
	}
	check("connect", unix.Connect(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: l.Addr().(*net.TCPAddr).Port}))
	for _, flags := range []int{unix.MSG_MORE, unix.MSG_ZEROCOPY, unix.MSG_EOR} {
		check("send", unix.Send(fd, []byte("part "), flags))
	}
	check("close", unix.Close(fd))
	conn, err := l.Accept()
	check("accept", err)
	b, err := io.ReadAll(conn)
	fmt.Printf("%q %v\n", b, err)
}

// sourceAddresses connects sockets that are bound to a wildcard address.
func sourceAddresses() {
	loopback := net.IPv4(127, 0, 0, 1)
	peer, err := net.ListenUDP("udp4", &net.UDPAddr{IP: loopback})
	check("listen", err)
	raw, err := peer.SyscallConn()
	check("raw", err)
	check("control", raw.Control(func(fd uintptr) {
		check("IP_RECVTTL", unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_RECVTTL, 1))
	}))
	for _, network := range []string{"udp4", "udp"} {
		conn, err := net.DialUDP(network, &net.UDPAddr{}, peer.LocalAddr().(*net.UDPAddr))
		check("dial", err)
		_, err = conn.Write([]byte("ping"))
		check("write", err)
		control := make([]byte, 64)
		_, size, _, from, err := peer.ReadMsgUDP(make([]byte, 4), control)
		check("read", err)
		messages, err := unix.ParseSocketControlMessage(control[:size])
		fmt.Println(network, conn.LocalAddr().(*net.UDPAddr).IP, from.String() == conn.LocalAddr().String(), messages[0].Header, err)
		_, err = peer.WriteToUDP([]byte("pong"), from)
		check("reply", err)
		fmt.Println(conn.Read(make([]byte, 10)))
	}
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	check("listen", err)
	conn, err := net.DialTCP("tcp4", &net.TCPAddr{IP: net.IPv4zero}, l.Addr().(*net.TCPAddr))
	check("dial", err)
	fmt.Println("tcp", conn.LocalAddr().(*net.TCPAddr).IP)
}

// blockingStream returns a TCP socket whose calls wait.
func blockingStream() int {
	fd := newSocket(unix.SOCK_STREAM)
	mustDo(unix.SetNonblock(fd, false))
	return fd
}
