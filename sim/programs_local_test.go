package sim_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// unixSockets uses stream sockets of the Unix domain.
func unixSockets() {
	l, err := net.Listen("unix", "s")
	check("listen", err)
	info, err := os.Stat("s")
	fmt.Println(info.Mode(), err)
	_, err = net.Listen("unix", "s")
	fmt.Println(describeError(err), errors.Is(err, syscall.EADDRINUSE))
	_, err = os.Open("s")
	fmt.Println(err)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				_, err := io.Copy(c, c)
				check("echo", err)
				check("close", c.Close())
			}()
		}
	}()
	c, err := net.Dial("unix", "s")
	check("dial", err)
	fmt.Printf("%q %q\n", c.RemoteAddr(), c.LocalAddr())
	fmt.Println(peerIsSelf(c.(*net.UnixConn)))
	sent := make(chan error)
	go func() {
		_, err := c.Write(make([]byte, 3<<20))
		sent <- errors.Join(err, c.(*net.UnixConn).CloseWrite())
	}()
	all, err := io.ReadAll(c)
	fmt.Println(len(all), err, <-sent)
	_, err = c.Write([]byte{0})
	fmt.Println(describeError(err), errors.Is(err, syscall.EPIPE))
	check("close", c.Close())
	c, err = net.Dial("unix", "s")
	check("dial", err)
	check("deadline", c.SetReadDeadline(time.Now().Add(shortDelay)))
	_, err = c.Read(make([]byte, 1))
	fmt.Println(describeError(err))

	l.(*net.UnixListener).SetUnlinkOnClose(false)
	check("close", l.Close())
	_, err = net.Dial("unix", "s")
	fmt.Println(describeError(err), errors.Is(err, syscall.ECONNREFUSED))
	_, err = net.Listen("unix", "s")
	fmt.Println(describeError(err))
	check("remove", os.Remove("s"))
	_, err = net.Dial("unix", "s")
	fmt.Println(describeError(err), errors.Is(err, os.ErrNotExist))
	_, err = net.Listen("unix", "none/s")
	fmt.Println(describeError(err))
	check("write", os.WriteFile("file", nil, 0o600))
	_, err = net.Dial("unix", "file")
	fmt.Println(describeError(err))
	httpOverUnixSocket()
}

// peerIsSelf reports whether the other end belongs to this process and its user.
func peerIsSelf(c *net.UnixConn) (same bool, err error) {
	raw, err := c.SyscallConn()
	check("raw", err)
	check("control", raw.Control(func(fd uintptr) {
		var peer *unix.Ucred
		peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
		same = err == nil && int(peer.Uid) == os.Getuid() && int(peer.Pid) == os.Getpid()
	}))
	return same, err
}

// httpOverUnixSocket serves HTTP on an abstract Unix socket.
func httpOverUnixSocket() {
	l, err := net.Listen("unix", fmt.Sprintf("@tribune-test-%d", os.Getpid()))
	check("listen", err)
	s := &http.Server{Handler: http.FileServer(http.Dir("."))}
	go func() { _ = s.Serve(l) }() // until Close
	client := http.Client{Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", l.Addr().String())
	}}}
	r, err := client.Get("http://socket/file")
	check("get", err)
	fmt.Println(r.Status, r.Body.Close())
	check("close", s.Close())
	_, err = net.Dial("unix", l.Addr().String())
	fmt.Println(errors.Is(err, syscall.ECONNREFUSED))
}

// must prints err, if any, and returns value.
func must[T any](value T, err error) T {
	check("must", err)
	return value
}

// unixDatagrams uses datagram sockets of the Unix domain, and then a pair of stream sockets.
func unixDatagrams() {
	server, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: "server", Net: "unixgram"})
	check("listen", err)
	client, err := net.DialUnix("unixgram", &net.UnixAddr{Name: "client", Net: "unixgram"},
		&net.UnixAddr{Name: "server", Net: "unixgram"})
	check("dial", err)
	for _, text := range []string{"one", "three"} {
		_, err = client.Write([]byte(text))
		check("write", err)
	}
	b := make([]byte, 4)
	for range 2 {
		n, from, err := server.ReadFrom(b)
		fmt.Printf("%q %v %v\n", b[:n], from, err)
	}
	_, err = server.WriteTo([]byte("back"), client.LocalAddr())
	check("reply", err)
	n, err := client.Read(b)
	fmt.Printf("%q %v\n", b[:n], err)
	_, err = server.WriteTo(make([]byte, 1<<20), client.LocalAddr())
	fmt.Println(describeError(err))
	_, err = server.WriteTo(b, &net.UnixAddr{Name: "none", Net: "unixgram"})
	fmt.Println(describeError(err))
	_, err = net.Dial("unix", "server")
	fmt.Println(describeError(err))
	check("deadline", server.SetReadDeadline(time.Now().Add(shortDelay)))
	_, _, err = server.ReadFrom(b)
	fmt.Println(describeError(err))
	check("close", server.Close())
	_, err = client.Write(b)
	fmt.Println(describeError(err))

	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	check("pair", err)
	n, err = unix.Write(pair[0], []byte("to the other end"))
	fmt.Println(n, err)
	check("shutdown", unix.Shutdown(pair[0], unix.SHUT_WR))
	for range 5 {
		n, err = unix.Read(pair[1], b)
		fmt.Printf("%q %v\n", b[:n], err)
	}
	check("close", unix.Close(pair[0]))
	_, err = unix.Write(pair[1], b)
	fmt.Println(err)
}

func links() {
	check("mkdir", os.MkdirAll("d/e", 0o755))
	check("write", os.WriteFile("d/file", []byte("content"), 0o600))
	check("symlink", os.Symlink("d", "to-d"))
	check("symlink", os.Symlink("../file", "d/e/up"))
	check("symlink", os.Symlink("loop", "loop"))
	check("symlink", os.Symlink("missing", "dangling"))
	show := func(name string) {
		b, err := os.ReadFile(name)
		fmt.Printf("%s: %q %v\n", name, b, err)
	}
	for _, name := range []string{"to-d/file", "to-d/e/up", "to-d/e/../file", "loop", "dangling", "to-d"} {
		show(name)
		target, err := os.Readlink(name)
		fmt.Println(target, err)
	}
	info, err := os.Lstat("to-d")
	fmt.Println(info.Mode(), info.Size(), err)
	info, err = os.Stat("to-d")
	fmt.Println(info.IsDir(), info.Name(), err)
	fmt.Println(os.Symlink("x", "to-d"))
	fmt.Println(os.Mkdir("dangling", 0o755))
	check("write", os.WriteFile("dangling", []byte("through the link"), 0o600))
	show("missing")
	_, err = os.OpenFile("dangling", os.O_CREATE|os.O_EXCL, 0o600)
	fmt.Println(err)
	resolved, err := filepath.EvalSymlinks("to-d/e/up")
	fmt.Println(resolved, err)
	entries, err := os.ReadDir(".")
	for _, e := range entries {
		fmt.Println(e.Name(), e.Type(), err)
	}

	check("link", os.Link("d/file", "hardlink"))
	check("write", os.WriteFile("hardlink", []byte("changed"), 0o600))
	show("d/file")
	linkCount := func(name string) (uint64, error) {
		var st unix.Stat_t
		err := unix.Stat(name, &st)
		return uint64(st.Nlink), err
	}
	fmt.Println(linkCount("hardlink"))
	fmt.Println(os.SameFile(must(os.Stat("hardlink")), must(os.Stat("d/file"))))
	check("remove", os.Remove("d/file"))
	show("hardlink")
	fmt.Println(linkCount("hardlink"))
	fmt.Println(os.Link("d", "e"))
	fmt.Println(os.Link("none", "e"))
	fmt.Println(os.Link("hardlink", "dangling"))
	check("rename", os.Rename("to-d", "moved"))
	check("chdir", os.Chdir("moved/e"))
	wd, err := os.Getwd()
	fmt.Println(filepath.Base(filepath.Dir(wd)) == "moved" || filepath.Base(filepath.Dir(wd)) == "d", err)
	check("chdir", os.Chdir("../.."))
	check("remove", os.RemoveAll("moved"))
	_, err = os.Stat("d/e")
	fmt.Println("stat of the link's target:", err)
}

// dualStack uses IPv6, and sockets that accept both IPv4 and IPv6.
func dualStack() {
	listener, err := net.Listen("tcp", ":0")
	check("listen", err)
	fmt.Println(listener.Addr().(*net.TCPAddr).IP)
	port := listener.Addr().(*net.TCPAddr).Port
	_, err = net.Listen("tcp4", fmt.Sprintf("0.0.0.0:%d", port))
	fmt.Println(errors.Is(err, syscall.EADDRINUSE))
	for _, to := range []string{"127.0.0.1", "::1"} {
		c, err := net.Dial("tcp", net.JoinHostPort(to, fmt.Sprint(port)))
		check("dial", err)
		peer, err := listener.Accept()
		check("accept", err)
		fmt.Println(c.LocalAddr().(*net.TCPAddr).IP, peer.RemoteAddr().(*net.TCPAddr).IP,
			peer.LocalAddr().(*net.TCPAddr).IP)
		fmt.Println(peer.RemoteAddr().String() == c.LocalAddr().String(), c.Close(), peer.Close())
	}
	for range 10 { // retry if another program uses the port with IPv4
		v6, err := net.Listen("tcp6", "[::]:0")
		check("listen", err)
		port = v6.Addr().(*net.TCPAddr).Port
		v4, err := net.Listen("tcp4", fmt.Sprintf(":%d", port))
		if err != nil {
			continue
		}
		check("close", v4.Close())
		_, err = net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		fmt.Println(describeError(err))
		break
	}

	udpServer, err := net.ListenPacket("udp", ":0")
	check("listen", err)
	port = udpServer.LocalAddr().(*net.UDPAddr).Port
	for _, to := range []string{"127.0.0.1", "::1"} {
		c, err := net.Dial("udp", net.JoinHostPort(to, fmt.Sprint(port)))
		check("dial", err)
		_, err = c.Write([]byte("request"))
		check("write", err)
		b := make([]byte, 10)
		n, from, err := udpServer.ReadFrom(b)
		fmt.Printf("%q %v %v\n", b[:n], from.(*net.UDPAddr).IP, err)
		_, err = udpServer.WriteTo([]byte("response"), from)
		check("write", err)
		n, err = c.Read(b)
		fmt.Printf("%q %v\n", b[:n], err)
	}
}

// directSyscalls reads process, user and group IDs, the umask, the time and random bytes. It mostly uses
// golang.org/x/sys/unix, which makes some of these system calls without package syscall.
func directSyscalls() {
	fmt.Println(unix.Getpid() == os.Getpid(), unix.Getppid() == os.Getppid(), unix.Getuid() == os.Getuid(),
		unix.Getgid() == os.Getgid())
	old := unix.Umask(0o77)
	fmt.Printf("%o %o\n", old, unix.Umask(old))
	before := time.Now().Unix()
	var tv unix.Timeval
	check("clock", unix.Gettimeofday(&tv))
	seconds, err := syscall.Time(nil)
	after := time.Now().Unix()
	fmt.Println(before <= tv.Sec && tv.Sec <= after, before <= int64(seconds) && int64(seconds) <= after, err)
	n, err := unix.Getrandom(make([]byte, 10), 0)
	fmt.Println(n, err)
	pid, _, errno := unix.RawSyscall(unix.SYS_GETPID, 0, 0, 0)
	fmt.Println(int(pid) == os.Getpid(), errno)
	pid, _, errno = unix.Syscall(unix.SYS_GETPID, 0, 0, 0)
	fmt.Println(int(pid) == os.Getpid(), errno)
	pid, _, errno = syscall.AllThreadsSyscall(unix.SYS_GETPID, 0, 0, 0)
	fmt.Println(int(pid) == os.Getpid(), errno)
}

// inotifyEvents prints the events that inotify reports.
func inotifyEvents() {
	check("mkdir", os.Mkdir("d", 0o755))
	check("write", os.WriteFile("d/old", []byte("old"), 0o600))
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK)
	check("inotify", err)
	const mask = unix.IN_CREATE | unix.IN_MODIFY | unix.IN_ATTRIB | unix.IN_CLOSE_WRITE | unix.IN_DELETE |
		unix.IN_DELETE_SELF | unix.IN_MOVED_FROM | unix.IN_MOVED_TO | unix.IN_MOVE_SELF
	for _, name := range []string{"d", "d/old", "d"} {
		fmt.Println(unix.InotifyAddWatch(fd, name, mask))
	}
	fmt.Println(unix.InotifyAddWatch(fd, "none", mask))
	fmt.Println(unix.InotifyRmWatch(fd, 9))
	f := os.NewFile(uintptr(fd), "inotify")
	check("deadline", f.SetReadDeadline(time.Now().Add(shortDelay)))
	_, err = f.Read(make([]byte, 4096))
	fmt.Println("read without events times out:", errors.Is(err, os.ErrDeadlineExceeded))
	check("deadline", f.SetReadDeadline(time.Time{}))
	show := func(what string) {
		fmt.Println(what)
		b := make([]byte, 4096)
		n, err := f.Read(b)
		check("read", err)
		for b = b[:n]; len(b) > 0; {
			size := binary.NativeEndian.Uint32(b[12:])
			name, _, _ := strings.Cut(string(b[16:16+size]), "\x00")
			fmt.Printf("  %d %#x %t %d %q\n", b[0], binary.NativeEndian.Uint32(b[4:]), binary.NativeEndian.Uint32(b[8:]) != 0,
				size, name)
			b = b[16+size:]
		}
	}
	check("write", os.WriteFile("d/a name that is longer", []byte("new"), 0o600))
	show("create")
	check("write", os.WriteFile("d/old", []byte("newer"), 0o600))
	show("write")
	check("chmod", os.Chmod("d/old", 0o644))
	check("mkdir", os.Mkdir("d/e", 0o755))
	show("mode and directory")
	check("rename", os.Rename("d/old", "d/renamed"))
	show("rename")
	check("rename", os.Rename("d/a name that is longer", "d/renamed"))
	show("replace")
	check("remove", os.Remove("d/e"))
	check("remove", os.Remove("d/renamed"))
	check("remove", os.Remove("d"))
	show("remove")
	check("close", f.Close())
}
