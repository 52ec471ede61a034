package host_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tribune/impl/host"
)

// brokenFS is a file system with one failing operation.
type brokenFS struct {
	host.FS
	op  string
	err error
}

func (b brokenFS) injectedErr(op, name string) error {
	if op != b.op {
		return nil
	}
	return &fs.PathError{Op: op, Path: name, Err: b.err}
}

func (b brokenFS) OpenFile(name string, flag int, perm fs.FileMode) (host.File, error) {
	f, err := b.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return brokenFile{f, b}, nil
}

func (b brokenFS) Rename(oldName, newName string) error {
	return errOr(b.injectedErr("rename", newName), func() error { return b.FS.Rename(oldName, newName) })
}

func (b brokenFS) SyncDir(name string) error {
	return errOr(b.injectedErr("syncdir", name), func() error { return b.FS.SyncDir(name) })
}

type brokenFile struct {
	host.File
	disk brokenFS
}

func (f brokenFile) Write(b []byte) (int, error) {
	if err := f.disk.injectedErr("write", f.Name()); err != nil {
		return 0, err
	}
	return f.File.Write(b)
}

func (f brokenFile) Read(b []byte) (int, error) {
	if err := f.disk.injectedErr("read", f.Name()); err != nil {
		return 0, err
	}
	return f.File.Read(b)
}

func (f brokenFile) Sync() error {
	return errOr(f.disk.injectedErr("sync", f.Name()), f.File.Sync)
}

func (f brokenFile) Close() error {
	return errors.Join(f.disk.injectedErr("close", f.Name()), f.File.Close())
}

func errOr(err error, otherwise func() error) error {
	if err != nil {
		return err
	}
	return otherwise()
}

func names(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := host.Real().FS().ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, e := range entries {
		list = append(list, e.Name())
	}
	return list
}

func wantContent(t *testing.T, name, want string) {
	t.Helper()
	if got, err := host.ReadFile(host.Real().FS(), name); err != nil || string(got) != want {
		t.Errorf("ReadFile(%s) = %.40q, %v; want %.40q", name, got, err, want)
	}
}

func TestReplaceFile(t *testing.T) {
	fsys := host.Real().FS()
	name := path.Join(t.TempDir(), "f")
	for _, content := range []string{"a long first content", "short", ""} {
		if err := host.ReplaceFile(fsys, name, []byte(content)); err != nil {
			t.Fatal(err)
		}
		wantContent(t, name, content)
	}
	// A temporary file left by a crash does no harm.
	if err := os.WriteFile(name+".tmp", []byte("longer text left by a crash"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := host.ReplaceFile(fsys, name, []byte("new")); err != nil {
		t.Fatal(err)
	}
	wantContent(t, name, "new")
	if got := names(t, path.Dir(name)); !slices.Equal(got, []string{"f"}) {
		t.Errorf("directory entries = %q, want only f", got)
	}
	if info, err := fsys.Stat(name); err != nil || info.Mode() != 0o600 {
		t.Errorf("Stat() = %v, %v; want mode 0600", info, err)
	}
}

func TestReplaceFileIsAtomicForReaders(t *testing.T) {
	fsys := host.Real().FS()
	name := path.Join(t.TempDir(), "f")
	contents := [][]byte{bytes.Repeat([]byte("a"), 100_000), bytes.Repeat([]byte("b"), 10)}
	if err := host.ReplaceFile(fsys, name, contents[0]); err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := range 50 {
			if err := host.ReplaceFile(fsys, name, contents[i%2]); err != nil {
				t.Error(err)
			}
		}
	})
	for range 500 {
		got, err := host.ReadFile(fsys, name)
		if err != nil || !bytes.Equal(got, contents[0]) && !bytes.Equal(got, contents[1]) {
			t.Fatalf("ReadFile() = %d bytes, %v; want one of the two contents", len(got), err)
		}
	}
	wg.Wait()
}

func TestFailedReplaceFileKeepsOldFile(t *testing.T) {
	for _, op := range []string{"write", "sync", "close", "rename"} {
		dir := t.TempDir()
		name := path.Join(dir, "f")
		if err := host.ReplaceFile(host.Real().FS(), name, []byte("old")); err != nil {
			t.Fatal(err)
		}
		err := host.ReplaceFile(brokenFS{host.Real().FS(), op, syscall.ENOSPC}, name, []byte("new"))
		if !errors.Is(err, syscall.ENOSPC) || !strings.HasPrefix(err.Error(), "writing "+name+": ") {
			t.Errorf("ReplaceFile() with a failing %s = %v, want ENOSPC with the file name", op, err)
		}
		wantContent(t, name, "old")
		if got := names(t, dir); !slices.Equal(got, []string{"f"}) {
			t.Errorf("directory entries after a failed %s = %q, want only f", op, got)
		}
	}
	// After a failed sync of the directory the new name may not survive a crash, so ReplaceFile must fail.
	name := path.Join(t.TempDir(), "f")
	if err := host.ReplaceFile(brokenFS{host.Real().FS(), "syncdir", syscall.EIO},
		name, nil); !errors.Is(err, syscall.EIO) {
		t.Errorf("ReplaceFile() with a failing SyncDir = %v, want EIO", err)
	}
}

func TestReplaceFileErrors(t *testing.T) {
	fsys := host.Real().FS()
	dir := t.TempDir()
	if err := fsys.MkdirAll(path.Join(dir, "d", "in"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := host.ReplaceFile(fsys, path.Join(dir, "d"), []byte("x")); !errors.Is(err, fs.ErrExist) {
		t.Errorf("ReplaceFile() of a directory = %v, want fs.ErrExist", err)
	}
	if got := names(t, dir); !slices.Equal(got, []string{"d"}) {
		t.Errorf("directory entries = %q, want only d", got)
	}
	if err := host.ReplaceFile(fsys, path.Join(dir, "none", "f"), []byte("x")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("ReplaceFile() in a missing directory = %v, want fs.ErrNotExist", err)
	}
}

func TestReadFile(t *testing.T) {
	fsys := host.Real().FS()
	dir := t.TempDir()
	name := path.Join(dir, "f")
	if _, err := host.ReadFile(fsys, name); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), name) {
		t.Errorf("ReadFile() of a missing file = %v, want fs.ErrNotExist with its name", err)
	}
	long := strings.Repeat("0123456789", 20_000)
	if err := os.WriteFile(name, []byte(long), 0o600); err != nil {
		t.Fatal(err)
	}
	wantContent(t, name, long)
	if _, err := host.ReadFile(fsys, dir); !errors.Is(err, syscall.EISDIR) ||
		!strings.HasPrefix(err.Error(), "reading "+dir+": ") {
		t.Errorf("ReadFile() of a directory = %v, want EISDIR with its name", err)
	}
	if _, err := host.ReadFile(brokenFS{fsys, "read", syscall.EIO}, name); !errors.Is(err, syscall.EIO) {
		t.Errorf("ReadFile() with a failing Read = %v, want EIO", err)
	}
}

func TestMakeDir(t *testing.T) {
	fsys := host.Real().FS()
	dir := t.TempDir()
	deep := path.Join(dir, "a", "b", "c")
	for range 2 { // an existing directory is not an error
		if err := host.MakeDir(fsys, deep, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if info, err := fsys.Stat(deep); err != nil || !info.IsDir() || info.Mode().Perm() != 0o700 {
		t.Errorf("Stat() = %v, %v; want a directory with mode 0700", info, err)
	}
	file := path.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{file, path.Join(file, "a")} {
		if err := host.MakeDir(fsys, name, 0o700); !errors.Is(err, syscall.ENOTDIR) {
			t.Errorf("MakeDir(%s) at or below a file = %v, want ENOTDIR", name, err)
		}
	}
	if err := host.MakeDir(brokenFS{fsys, "syncdir", syscall.EIO}, path.Join(dir, "d"), 0o700); !errors.Is(err,
		syscall.EIO) {
		t.Errorf("MakeDir() with a failing SyncDir = %v, want EIO", err)
	}
}

// A data directory's parent often belongs to another user; MakeDir must not need permission to read it.
func TestMakeDirInUnreadableParent(t *testing.T) {
	fsys := host.Real().FS()
	parent := path.Join(t.TempDir(), "parent")
	if err := os.Mkdir(parent, 0o300); err != nil {
		t.Fatal(err)
	}
	if err := host.MakeDir(fsys, path.Join(parent, "data"), 0o700); err != nil {
		t.Error(err)
	}
	// Permissions do not apply to root, so also test with an injected permission error.
	if err := host.MakeDir(brokenFS{fsys, "syncdir", fs.ErrPermission}, path.Join(parent, "more", "data"),
		0o700); err != nil {
		t.Error(err)
	}
	if err := os.Chmod(parent, 0o700); err != nil { // for the cleanup
		t.Fatal(err)
	}
	if got := names(t, parent); !slices.Equal(got, []string{"data", "more"}) {
		t.Errorf("directory entries = %q, want data and more", got)
	}
}

// holderEnv is the environment variable with the path of the lock that the test's child process must hold.
const holderEnv = "TRIBUNE_TEST_HOLD_LOCK"

func TestLockEndsWithProcess(t *testing.T) {
	if name := os.Getenv(holderEnv); name != "" {
		if _, err := host.Real().FS().Lock(name); err != nil {
			t.Fatal(err)
		}
		_, _ = os.Stdout.WriteString("held\n")
		_, _ = io.Copy(io.Discard, os.Stdin) // until it is killed
		return
	}
	fsys := host.Real().FS()
	name := path.Join(t.TempDir(), "lock")
	holder := exec.Command(os.Args[0], "-test.run=^TestLockEndsWithProcess$")
	holder.Env = append(os.Environ(), holderEnv+"="+name)
	stdin, err := holder.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	defer stdin.Close()
	stdout, err := holder.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(stdout).ReadString('\n'); line != "held\n" {
		t.Fatalf("output of the child process = %q, %v; want held", line, err)
	}
	if _, err := fsys.Lock(name); !errors.Is(err, syscall.EWOULDBLOCK) ||
		!strings.Contains(err.Error(), name+": in use by another process") {
		t.Errorf("Lock() while another process holds it = %v, want EWOULDBLOCK with the name", err)
	}
	if err := holder.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = holder.Wait() // returns an error for the killed process
	lock, err := fsys.Lock(name)
	if err != nil {
		t.Fatalf("Lock() after the holder was killed = %v, want nil", err)
	}
	if err := lock.Close(); err != nil {
		t.Error(err)
	}
}

func TestNetworkErrors(t *testing.T) {
	ctx := t.Context()
	network := host.Real().Network()
	l, err := network.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	var op *net.OpError
	if _, err := network.Listen(ctx, "tcp", address); !errors.Is(err, syscall.EADDRINUSE) || !errors.As(err, &op) {
		t.Errorf("second Listen() = %v, want a *net.OpError with EADDRINUSE", err)
	}
	c, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(c.SetReadDeadline(time.Unix(1, 0)), l.Close()); err != nil {
		t.Error(err)
	}
	var timeout net.Error
	if _, err := c.Read(make([]byte, 1)); !errors.As(err, &timeout) || !timeout.Timeout() {
		t.Errorf("Read() after the deadline = %v, want a timeout", err)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	if _, err := network.Dial(ctx, "tcp", address); !errors.Is(err, syscall.ECONNREFUSED) || !errors.As(err, &op) {
		t.Errorf("Dial() without a listener = %v, want a *net.OpError with ECONNREFUSED", err)
	}
	expired, cancel := context.WithDeadline(ctx, time.Unix(1, 0))
	defer cancel()
	if _, err := network.Dial(expired, "tcp", address); !errors.As(err, &timeout) || !timeout.Timeout() {
		t.Errorf("Dial() with an expired context = %v, want a timeout", err)
	}
	p, err := network.ListenPacket(ctx, "udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := network.ListenPacket(ctx, "udp", p.LocalAddr().String()); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("second ListenPacket() = %v, want EADDRINUSE", err)
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
}

func TestHostNamesAndAddresses(t *testing.T) {
	if name, err := host.Real().Hostname(); err != nil || name == "" {
		t.Errorf("Hostname() = %q, %v; want a name", name, err)
	}
	network := host.Real().Network()
	for _, ip := range []string{"127.0.0.1", "::1"} {
		if got, err := network.LookupHost(t.Context(), ip); err != nil || !slices.Equal(got, []string{ip}) {
			t.Errorf("LookupHost(%s) = %q, %v; want that address", ip, got, err)
		}
	}
	if got, err := network.LookupHost(t.Context(), "localhost"); err != nil || !slices.IsSorted(got) || len(got) == 0 {
		t.Errorf("LookupHost(localhost) = %q, %v; want sorted addresses", got, err)
	}
	addrs, err := network.Addrs()
	if err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(addrs, func(a netip.Addr) bool {
		return a.IsLoopback() || a.IsMulticast() || a.IsUnspecified() || a.Is4In6()
	}) {
		t.Errorf("Addrs() = %v, want no loopback, multicast, unspecified or IPv4-mapped address", addrs)
	}
}

func TestExpandTemplate(t *testing.T) {
	n := host.Real().Network()
	if got, err := n.Expand(
		`{{ GetAllInterfaces | include "name" "^lo$" | include "type" "IPv4" | limit 1 | attr "address" }}`,
	); err != nil || got != "127.0.0.1" {
		t.Errorf("Expand(loopback) = %q, %v; want 127.0.0.1", got, err)
	}
	if got, err := n.Expand(`{{ GetInterfaceIP "no-such-interface" }}`); err != nil || got != "" {
		t.Errorf("Expand(unknown interface) = %q, %v; want an empty string", got, err)
	}
	if _, err := n.Expand("{{ GetNothing }}"); err == nil {
		t.Error("Expand({{ GetNothing }}) succeeded, want an error for the unknown function")
	}
}
