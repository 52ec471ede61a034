package sim_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/kernel"
)

// lackingFeatures tests the errors for what a real kernel may lack, and which of it observers are told.
func lackingFeatures(s *fixture) {
	var lacks []string
	s.ObserveLacks(func(feature string) { lacks = append(lacks, feature) })
	second := func(_ int, err error) error { return err }
	call := func(number uintptr) error {
		_, _, errno := unix.Syscall(number, 0, 0, 0)
		return errno
	}
	// check is given the result of a call, and a part of the name of the one lack that it must have reported, or "".
	check := func(what string, got, want error, wantLack string) {
		expectError(s, what, got, want)
		switch {
		case wantLack == "":
			expect(s, "the lacks of "+what, strings.Join(lacks, ", "), "")
		case len(lacks) != 1 || !strings.Contains(lacks[0], wantLack):
			s.errorf("%s reports the lacks %q, want one with %q", what, lacks, wantLack)
		default:
			expectError(s, "ErrorOf("+lacks[0]+")", kernel.ErrorOf(lacks[0]), want)
		}
		lacks = nil
	}
	s.bootNode("n").Do(func() {
		udp := newSocket(unix.SOCK_DGRAM)
		file, err := unix.Open("f", unix.O_CREAT|unix.O_RDWR|1<<30, 0o600) // Linux ignores an unknown flag
		s.must(err)
		memory, err := unix.Mmap(-1, 0, 4096, unix.PROT_READ, unix.MAP_SHARED|unix.MAP_ANONYMOUS)
		s.must(err)

		check("getxattr", second(unix.Getxattr("f", "user.a", nil)), unix.EOPNOTSUPP, "extended attributes")
		check("lgetxattr of a missing file", second(unix.Lgetxattr("none", "user.a", nil)), unix.ENOENT, "")
		check("fsetxattr", unix.Fsetxattr(file, "user.a", []byte("b"), 0), unix.EOPNOTSUPP, "extended attributes")
		check("listxattr", second(unix.Listxattr("f", nil)), nil, "")
		check("O_TMPFILE", second(unix.Open(".", unix.O_TMPFILE|unix.O_RDWR, 0o600)), unix.EOPNOTSUPP, "O_TMPFILE")
		check("FALLOC_FL_ZERO_RANGE", unix.Fallocate(file, unix.FALLOC_FL_ZERO_RANGE, 0, 1), unix.EOPNOTSUPP, "fallocate")
		check("RENAME_EXCHANGE", unix.Renameat2(unix.AT_FDCWD, "f", unix.AT_FDCWD, "tmp", unix.RENAME_EXCHANGE), unix.EINVAL, "renameat2")
		check("RWF_NOWAIT", second(unix.Preadv2(file, [][]byte{{0}}, 0, unix.RWF_NOWAIT)), unix.EOPNOTSUPP, "preadv2")
		check("F_SETLEASE", second(unix.FcntlInt(uintptr(file), unix.F_SETLEASE, unix.F_WRLCK)), unix.EINVAL, "fcntl (command 1024)")
		check("TCGETS", second(unix.IoctlGetInt(file, unix.TCGETS)), unix.ENOTTY, "")
		check("a pipe with O_DIRECT", unix.Pipe2(make([]int, 2), unix.O_DIRECT), unix.EINVAL, "O_DIRECT")
		check("MADV_REMOVE", unix.Madvise(memory, unix.MADV_REMOVE), unix.EOPNOTSUPP, "MADV_REMOVE")

		check("MCAST_JOIN_GROUP", unix.SetsockoptInt(udp, unix.IPPROTO_IP, unix.MCAST_JOIN_GROUP, 0), unix.ENOPROTOOPT, "multicast")
		check("SO_ZEROCOPY", unix.SetsockoptInt(udp, unix.SOL_SOCKET, unix.SO_ZEROCOPY, 1), unix.ENOPROTOOPT, "setsockopt with level 1, option 60")
		check("SO_COOKIE", second(unix.GetsockoptInt(udp, unix.SOL_SOCKET, unix.SO_COOKIE)), unix.ENOPROTOOPT, "getsockopt")
		check("TCP_NODELAY for UDP", unix.SetsockoptInt(udp, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1), unix.ENOPROTOOPT, "")
		check("SO_MARK", unix.SetsockoptInt(udp, unix.SOL_SOCKET, unix.SO_MARK, 1), unix.EPERM, "")
		check("SIOCETHTOOL", second(unix.IoctlGetInt(udp, unix.SIOCETHTOOL)), unix.ENOTTY, "ioctl")
		check("MSG_FASTOPEN", unix.Send(blockingStream(), []byte("x"), unix.MSG_FASTOPEN), unix.EOPNOTSUPP, "MSG_FASTOPEN")
		check("AF_PACKET", second(unix.Socket(unix.AF_PACKET, unix.SOCK_RAW, 0)), unix.EPERM, "")
		check("AF_VSOCK", second(unix.Socket(unix.AF_VSOCK, unix.SOCK_STREAM, 0)), unix.EAFNOSUPPORT, "address family")
		check("SOCK_SEQPACKET", second(unix.Socket(unix.AF_INET, unix.SOCK_SEQPACKET, 0)), unix.ESOCKTNOSUPPORT, "type of sockets")
		check("ICMP", second(unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, unix.IPPROTO_ICMP)), unix.EACCES, "ICMP")
		check("SCTP", second(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, unix.IPPROTO_SCTP)), unix.EPROTONOSUPPORT, "protocol 132")
		check("MPTCP", second(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, unix.IPPROTO_MPTCP)), unix.EPROTONOSUPPORT, "Multipath TCP")

		check("PR_SET_SECCOMP", unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, 0, 0, 0), unix.EINVAL, "prctl (option 22)")
		check("io_uring_setup", call(unix.SYS_IO_URING_SETUP), unix.ENOSYS, "io_uring_setup")
		check("membarrier", call(unix.SYS_MEMBARRIER), unix.ENOSYS, "membarrier")
		check("splice", call(unix.SYS_SPLICE), unix.EINVAL, "splice")
		check("sendfile of package syscall", second(syscall.Sendfile(udp, file, nil, 1)), unix.ENOSYS, "sendfile")
		check("a call without a name", call(400), unix.ENOSYS, "system call 400")
		check("mlockall", unix.Mlockall(unix.MCL_CURRENT|unix.MCL_FUTURE), nil, "")
		check("munlockall", unix.Munlockall(), nil, "")
		check("setuid to the same user", syscall.Setuid(os.Getuid()), nil, "")
	})
}

// probesOfStandardLibrary tests that observers are not told of the features that packages os and net only try.
func probesOfStandardLibrary(s *fixture) {
	s.ObserveLacks(func(feature string) { s.errorf("the lack %q is reported, want none", feature) })
	s.bootNode("n").Do(func() {
		var config net.ListenConfig
		config.SetMultipathTCP(true)
		listener, err := config.Listen(context.Background(), "tcp", "127.0.0.1:0")
		s.must(err)
		client, err := net.Dial("tcp", listener.Addr().String())
		s.must(err)
		server, err := listener.Accept()
		s.must(err)

		s.must(os.WriteFile("source", []byte("data"), 0o600))
		source := func() *os.File {
			f, err := os.Open("source")
			s.must(err)
			return f
		}
		target, err := os.Create("target")
		s.must(err)
		_, err = io.Copy(target, source()) // tries copy_file_range
		s.must(err)
		_, err = io.Copy(client, source()) // tries sendfile
		s.must(errors.Join(err, client.Close()))
		_, err = target.ReadFrom(server) // tries splice
		s.must(err)
		_, err = os.FindProcess(os.Getpid()) // tries pidfd_open
		s.must(err)
	})
}
