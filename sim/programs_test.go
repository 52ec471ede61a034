package sim_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

func files() {
	f, err := os.OpenFile("a", os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o640)
	check("create", err)
	n, err := f.WriteString("hello, world")
	fmt.Println("written", n, err)
	_, err = f.WriteAt([]byte("W"), 7)
	check("write at", err)
	offset, err := f.Seek(-5, io.SeekEnd)
	fmt.Println("at", offset, err)
	b, err := io.ReadAll(f)
	fmt.Printf("%q %v\n", b, err)
	n, err = f.ReadAt(b, 10)
	fmt.Println("read at", n, err)
	check("truncate", f.Truncate(5))
	check("sync", f.Sync())
	info, err := f.Stat()
	check("stat", err)
	fmt.Println(info.Name(), info.Size(), info.Mode(), info.IsDir())
	check("close", f.Close())
	fmt.Println(f.Close(), errors.Is(f.Close(), fs.ErrClosed))
	_, err = f.Write(nil)
	fmt.Println("write to a closed file:", err)

	_, err = os.OpenFile("a", os.O_CREATE|os.O_EXCL, 0o600)
	fmt.Println(err, errors.Is(err, fs.ErrExist))
	_, err = os.ReadFile("none")
	fmt.Println(err, errors.Is(err, fs.ErrNotExist))
	_, err = os.ReadFile("a/b")
	fmt.Println(err)
	f, err = os.OpenFile("a", os.O_WRONLY|os.O_APPEND, 0)
	check("open", err)
	_, err = f.WriteString(" again")
	check("append", err)
	_, err = f.Read(b)
	fmt.Println("read a write-only file:", err)
	check("close", f.Close())
	b, err = os.ReadFile("a")
	fmt.Printf("%q %v\n", b, err)
	check("truncate", os.Truncate("a", 2))
	check("chmod", os.Chmod("a", 0o400))
	info, err = os.Stat("a")
	fmt.Println(info.Size(), info.Mode(), err)
	modTime := time.Unix(1e9, 0)
	check("times", os.Chtimes("a", modTime, modTime))
	info, err = os.Lstat("a")
	fmt.Println(info.ModTime().Equal(modTime), err)
	check("rename", os.Rename("a", "b"))
	_, err = os.Stat("a")
	fmt.Println(err)
	fmt.Println(os.Rename("a", "c"))
	from, err := os.Open("b")
	check("open", err)
	to, err := os.Create("c")
	check("create", err)
	copied, err := io.Copy(to, from)
	fmt.Println("copied", copied, err)
	byFD, err := from.Stat()
	check("stat", err)
	byName, err := os.Stat("b")
	check("stat", err)
	fmt.Println("same file:", os.SameFile(byFD, byName))
	check("remove", os.Remove("b"))
	fmt.Println(os.Remove("b"))
	_, err = from.Seek(0, io.SeekStart)
	check("seek", err)
	b, err = io.ReadAll(from)
	fmt.Printf("read after removal: %q %v\n", b, err)
}

func directories() {
	check("mkdir", os.Mkdir("d", 0o755))
	fmt.Println(os.Mkdir("d", 0o755))
	fmt.Println(os.Mkdir("x/y", 0o755))
	check("mkdir", os.MkdirAll("d/e/f", 0o755))
	check("write", os.WriteFile("d/one", []byte("1"), 0o600))
	check("write", os.WriteFile("d/e/two", []byte("22"), 0o600))
	entries, err := os.ReadDir("d")
	check("list", err)
	for _, e := range entries {
		info, err := e.Info()
		fmt.Println(e.Name(), e.IsDir(), e.Type(), info.Mode(), err)
	}
	check("walk", filepath.WalkDir(".", func(name string, d fs.DirEntry, err error) error {
		fmt.Println(name, d.IsDir(), err)
		return err
	}))
	found, err := filepath.Glob("d/*/t*")
	fmt.Println(found, err)
	fmt.Println(os.Remove("d"))
	_, err = os.OpenFile("d", os.O_RDWR, 0)
	fmt.Println(err)
	d, err := os.Open("d")
	check("open", err)
	_, err = d.Read(make([]byte, 1))
	fmt.Println(err)
	check("sync", d.Sync())
	names, err := d.Readdirnames(1)
	fmt.Println(len(names), err)
	check("close", d.Close())
	check("chdir", os.Chdir("d/e"))
	b, err := os.ReadFile("two")
	fmt.Printf("%q %v\n", b, err)
	wd, err := os.Getwd()
	fmt.Println(filepath.Base(wd), err)
	fmt.Println(os.Chdir("two"))
	check("chdir", os.Chdir("../.."))
	check("rename", os.Rename("d/e", "moved"))
	check("remove", os.RemoveAll("d"))
	_, err = os.Stat("d")
	fmt.Println(err)
	temp, err := os.MkdirTemp("", "x")
	fmt.Println(filepath.Dir(temp), err)
	check("remove", os.Remove(temp))
	root, err := os.OpenRoot("moved")
	check("root", err)
	f, err := root.Open("two")
	check("open", err)
	b, err = io.ReadAll(f)
	fmt.Printf("%q %v\n", b, err)
	_, err = root.Open("../none")
	fmt.Println(err)
}

func descriptors() {
	f, err := os.Create("f")
	check("create", err)
	dup, err := unix.Dup(int(f.Fd()))
	check("dup", err)
	_, err = f.WriteString("abc")
	check("write", err)
	n, err := unix.Write(dup, []byte("def")) // both descriptors share one offset
	fmt.Println(n, err)
	check("close", f.Close())
	check("close", unix.Close(dup))
	fmt.Println(unix.Close(dup))
	b, err := os.ReadFile("f")
	fmt.Printf("%q %v\n", b, err)
	fd, err := unix.Open("f", unix.O_RDWR, 0)
	check("open", err)
	n, err = unix.Pwrite(fd, []byte("X"), 1)
	fmt.Println(n, err)
	b = make([]byte, 10)
	n, err = unix.Pread(fd, b, 0)
	fmt.Printf("%q %v\n", b[:n], err)
	check("fallocate", unix.Fallocate(fd, 0, 0, 100))
	check("sync_file_range", unix.SyncFileRange(fd, 0, 50, unix.SYNC_FILE_RANGE_WRITE))
	fmt.Println(unix.SyncFileRange(99, 0, 50, unix.SYNC_FILE_RANGE_WRITE))
	_, _, errno := unix.Syscall(unix.SYS_READAHEAD, uintptr(fd), 0, 50)
	fmt.Println(errno)
	var st unix.Stat_t
	check("stat", unix.Fstat(fd, &st))
	fmt.Println(st.Size, st.Nlink, st.Mode&unix.S_IFMT == unix.S_IFREG)
	_, err = unix.IoctlGetTermios(fd, unix.TCGETS)
	fmt.Println(err)
	_, err = unix.Getpeername(fd)
	fmt.Println(err)
	check("access", unix.Access("f", unix.R_OK))
	fmt.Println(unix.Access("none", unix.R_OK))
	_, err = os.Readlink("f")
	fmt.Println(err)
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	check("open", err)
	n, err = null.Write(b)
	fmt.Println(n, err)
	n, err = null.Read(b)
	fmt.Println(n, err)
}

func fileLocks() {
	lock := func(name string, how int) (*os.File, error) {
		f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
		check("open", err)
		return f, unix.Flock(int(f.Fd()), how|unix.LOCK_NB)
	}
	a, err := lock("f", unix.LOCK_EX)
	fmt.Println("first:", err)
	_, err = lock("f", unix.LOCK_EX)
	fmt.Println("second:", err)
	_, err = lock("g", unix.LOCK_EX)
	fmt.Println("another file:", err)
	check("close", a.Close())
	b, err := lock("f", unix.LOCK_SH)
	fmt.Println("shared:", err)
	_, err = lock("f", unix.LOCK_SH)
	fmt.Println("shared again:", err)
	_, err = lock("f", unix.LOCK_EX)
	fmt.Println("exclusive, while shared:", err)
	check("unlock", unix.Flock(int(b.Fd()), unix.LOCK_UN))

	fcntlLock := func(f *os.File, command int, kind int16) (int16, error) {
		l := unix.Flock_t{Type: kind}
		err := unix.FcntlFlock(f.Fd(), command, &l)
		return l.Type, err
	}
	c, err := lock("f", unix.LOCK_UN)
	check("open", err)
	for _, f := range []*os.File{b, c} {
		_, err = fcntlLock(f, unix.F_OFD_SETLK, unix.F_WRLCK)
		fmt.Println("lock by fcntl:", err)
	}
	kind, err := fcntlLock(c, unix.F_OFD_GETLK, unix.F_WRLCK)
	fmt.Println("conflicting lock:", kind == unix.F_WRLCK, err)
	_, err = fcntlLock(b, unix.F_OFD_SETLK, unix.F_UNLCK)
	fmt.Println("unlock by fcntl:", err)
	kind, err = fcntlLock(c, unix.F_OFD_GETLK, unix.F_WRLCK)
	fmt.Println("free:", kind == unix.F_UNLCK, err)
}

func memoryMappings() {
	f, err := os.Create("f")
	check("create", err)
	check("truncate", f.Truncate(3*4096))
	_, err = f.WriteAt([]byte("second"), 4096)
	check("write", err)
	readOnly, err := unix.Mmap(int(f.Fd()), 0, 2*4096, unix.PROT_READ, unix.MAP_SHARED)
	check("mmap", err)
	fmt.Printf("%q\n", readOnly[4096:4102])
	_, err = f.WriteAt([]byte("SEC"), 4096)
	check("write", err)
	fmt.Printf("%q\n", readOnly[4096:4102])
	writable, err := unix.Mmap(int(f.Fd()), 4096, 4096, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	check("mmap", err)
	copy(writable[3:], "!!!")
	b := make([]byte, 6)
	_, err = f.ReadAt(b, 4096)
	fmt.Printf("%q %v\n", b, err)
	check("msync", unix.Msync(writable, unix.MS_SYNC))
	copy(writable, "last")
	check("munmap", unix.Munmap(writable))
	_, err = f.ReadAt(b, 4096)
	fmt.Printf("%q %v\n", b, err)
	check("madvise", unix.Madvise(readOnly, unix.MADV_RANDOM))
	check("munmap", unix.Munmap(readOnly))
	private, err := unix.Mmap(int(f.Fd()), 4096, 4096, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE)
	check("mmap", err)
	copy(private, "mine")
	_, err = f.ReadAt(b, 4096)
	fmt.Printf("%q %q %v\n", private[:6], b, err)
	anonymous, err := unix.Mmap(-1, 0, 1<<20, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	check("mmap", err)
	anonymous[1<<20-1] = 7
	fmt.Println(anonymous[0], anonymous[1<<20-1])
	check("munmap", unix.Munmap(anonymous))
	_, err = unix.Mmap(1000, 0, 4096, unix.PROT_READ, unix.MAP_SHARED)
	fmt.Println(err)
}

func pipes() {
	r, w, err := os.Pipe()
	check("pipe", err)
	go func() {
		time.Sleep(10 * time.Millisecond)
		_, err := w.WriteString("late")
		check("write", err)
		check("close", w.Close())
	}()
	b, err := io.ReadAll(r)
	fmt.Printf("%q %v\n", b, err)
	r, w, err = os.Pipe()
	check("pipe", err)
	check("deadline", r.SetReadDeadline(time.Now().Add(10*time.Millisecond)))
	_, err = r.Read(b)
	fmt.Println(err, errors.Is(err, os.ErrDeadlineExceeded))
	n := 0
	for n == 0 { // on a busy machine the deadline can pass before the write begins
		check("deadline", w.SetWriteDeadline(time.Now().Add(10*time.Millisecond)))
		n, err = w.Write(make([]byte, 1<<20))
	}
	fmt.Println(n, err)
	check("deadline", r.SetReadDeadline(time.Time{}))
	fmt.Println(io.ReadFull(r, make([]byte, n)))
	closed := make(chan error)
	time.AfterFunc(10*time.Millisecond, func() { closed <- r.Close() })
	fmt.Println(r.Read(b))
	check("close", <-closed)
	check("deadline", w.SetWriteDeadline(time.Time{}))
	_, err = w.Write(b)
	fmt.Println(err, errors.Is(err, syscall.EPIPE))
}

func selfSignals() {
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGUSR1)
	check("unhandled signal", syscall.Kill(os.Getpid(), syscall.SIGUSR2))
	check("kill", syscall.Kill(os.Getpid(), syscall.SIGUSR1))
	fmt.Println(<-c)
	p, err := os.FindProcess(os.Getpid())
	check("find", err)
	check("signal", p.Signal(syscall.SIGUSR1))
	fmt.Println(<-c)
	check("signal", p.Signal(syscall.Signal(0)))
	fmt.Println(syscall.Kill(1<<22+1, 0))
}

// signalingPipes uses pipes with O_ASYNC. It waits for each signal that must come, and ends with another signal, before which
// no further one may be pending.
func signalingPipes() {
	signals := make(chan os.Signal, 10)
	signal.Notify(signals, syscall.SIGIO, syscall.SIGUSR1, syscall.SIGUSR2)
	set := func(fd, command, value int) {
		_, err := unix.FcntlInt(uintptr(fd), command, value)
		check("fcntl", err)
	}
	open := func(s syscall.Signal) (r, w int) {
		ends := make([]int, 2)
		check("pipe", unix.Pipe(ends))
		for _, fd := range ends {
			set(fd, unix.F_SETOWN, os.Getpid())
			set(fd, unix.F_SETSIG, int(s))
			set(fd, unix.F_SETFL, unix.O_ASYNC)
		}
		return ends[0], ends[1]
	}
	r, w := open(0)
	flags, err := unix.FcntlInt(uintptr(r), unix.F_GETFL, 0)
	fmt.Println(flags&unix.O_ASYNC != 0, err)
	_, err = unix.Write(w, make([]byte, 1<<16)) // Linux before 5.14 signals only the read of a full pipe
	fmt.Println("write:", <-signals, err)
	_, err = unix.Read(r, make([]byte, 1<<16))
	fmt.Println("read:", <-signals, err)
	check("close", unix.Close(r))
	fmt.Println("close of the read end:", <-signals)
	check("close", unix.Close(w))

	r, w = open(syscall.SIGUSR1)
	check("close", unix.Close(w))
	fmt.Println("close of the write end:", <-signals)
	check("close", unix.Close(r))

	for _, turnOff := range []int{unix.F_SETOWN, unix.F_SETFL} {
		r, w = open(syscall.SIGUSR1)
		set(r, turnOff, 0)
		check("close", unix.Close(w))
		check("close", unix.Close(r))
	}
	check("kill", syscall.Kill(os.Getpid(), syscall.SIGUSR2))
	fmt.Println("after pipes that are turned off:", <-signals)
}

func subprocesses() {
	out, err := exec.Command("echo", "hello", "there").Output()
	fmt.Printf("%q %v\n", out, err)
	cat := exec.Command("cat")
	stdin, err := cat.StdinPipe()
	check("stdin", err)
	stdout, err := cat.StdoutPipe()
	check("stdout", err)
	check("start", cat.Start())
	_, err = io.WriteString(stdin, "through cat")
	check("write", err)
	check("close", stdin.Close())
	b, err := io.ReadAll(stdout)
	fmt.Printf("%q %v\n", b, err)
	fmt.Println(cat.Wait(), cat.ProcessState)
	err = exec.Command("false").Run()
	fmt.Println(err)
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	fmt.Println(exec.CommandContext(ctx, "sleep", "5").Run())
	fmt.Println(syscall.Wait4(-1, nil, 0, nil))
}

func environment() {
	check("setenv", os.Setenv("A", "b=c"))
	fmt.Println(os.Getenv("A"), os.ExpandEnv("$A$NONE"), len(os.Args))
	_, err := os.Stdin.Read(make([]byte, 1))
	fmt.Println(err)
	old := syscall.Umask(0o77)
	check("write", os.WriteFile("f", nil, 0o666))
	info, err := os.Stat("f")
	fmt.Printf("%v %v %o\n", info.Mode(), err, old)
	name, err := os.Executable()
	fmt.Println(filepath.IsAbs(name), err)
	zone, err := time.LoadLocation("Europe/Rome")
	fmt.Println(time.Unix(0, 0).In(zone), err)
	fmt.Fprint(os.Stderr, "no final newline")
}
