package simdisk_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/host"
	"tribune/netmodel"
	"tribune/sim/detrt"
	"tribune/sim/event"
	"tribune/sim/simdisk"
)

// inBubble runs f in a synctest bubble with a running event loop.
func inBubble(t *testing.T, f func(t *testing.T, loop *event.Loop)) {
	synctest.Test(t, func(t *testing.T) {
		loop := event.New(detrt.Nanos)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { loop.Run(ctx, nil); close(ended) }()
		f(t, loop)
		cancel()
		<-ended
	})
}

func open(t *testing.T, d *simdisk.Disk, name string, flag int) host.File {
	t.Helper()
	f, err := d.OpenFile(name, flag, 0o600)
	must(t, err)
	return f
}

func TestExtendingAfterCrashAddsOnlyZeros(t *testing.T) {
	for seed := range uint64(64) {
		d := newDisk(seed)
		f := open(t, d, "f", os.O_RDWR|os.O_CREATE)
		b := make([]byte, 3000)
		for i := range b {
			b[i] = 'x'
		}
		_, err := f.WriteAt(b, 0)
		must(t, err)
		must(t, f.Sync())
		must(t, d.SyncDir("/"))
		must(t, f.Truncate(100))
		d.Crash()
		f = open(t, d, "f", os.O_RDWR)
		info, err := f.Stat()
		must(t, err)
		size := info.Size()
		must(t, f.Truncate(6000))
		got, err := host.ReadFile(d, "f")
		must(t, err)
		for off := size; off < 6000; off++ {
			if got[off] != 0 {
				t.Fatalf("seed %d: after Crash() left %d bytes and Truncate(6000), byte %d = %q, want 0",
					seed, size, off, got[off])
			}
		}
	}
}

// A sector is written again during a sync that fails. The next sync succeeds, so that write must be durable.
func TestSyncAfterFailedSyncWritesNewData(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		d := simdisk.New("d", loop, discardTrace{}, 1, simdisk.Options{Sync: netmodel.Constant(time.Second)})
		f := open(t, d, "f", os.O_RDWR|os.O_CREATE)
		must(t, d.SyncDir("/"))
		_, err := f.WriteAt([]byte("one"), 0)
		must(t, err)
		remove := d.Fail(simdisk.FailRule{Op: "sync"})
		failed := make(chan error)
		go func() { failed <- f.Sync() }()
		synctest.Wait()
		remove()
		_, err = f.WriteAt([]byte("two"), 0)
		must(t, err)
		if err := <-failed; !errors.Is(err, syscall.EIO) {
			t.Fatalf("Sync() = %v, want EIO", err)
		}
		must(t, f.Sync())
		d.Crash()
		if got, err := host.ReadFile(d, "f"); err != nil || string(got) != "two" {
			t.Errorf("ReadFile() after a successful sync and a crash = %q, %v; want two", got, err)
		}
	})
}

func TestSyncFailsIfAnotherSyncLostItsData(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		d := simdisk.New("d", loop, discardTrace{}, 1, simdisk.Options{Sync: netmodel.Constant(2 * time.Second)})
		f := open(t, d, "f", os.O_RDWR|os.O_CREATE)
		must(t, d.SyncDir("/"))
		_, err := f.WriteAt([]byte("one"), 0)
		must(t, err)
		slow := make(chan error)
		go func() { slow <- f.Sync() }()
		synctest.Wait()
		d.Slow(netmodel.Constant(time.Second))
		d.Fail(simdisk.FailRule{Op: "sync", Times: 1})
		if err := f.Sync(); !errors.Is(err, syscall.EIO) {
			t.Fatalf("Sync() = %v, want EIO", err)
		}
		err = <-slow
		d.Crash()
		got, rerr := host.ReadFile(d, "f")
		if err == nil && (rerr != nil || string(got) != "one") {
			t.Errorf("ReadFile() after a successful sync and a crash = %q, %v; want one", got, rerr)
		}
	})
}

func TestConcurrentAppendsLoseNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		d := simdisk.New("d", loop, discardTrace{}, 1, simdisk.Options{Write: netmodel.Constant(time.Second)})
		done := make(chan error)
		for range 2 {
			f := open(t, d, "f", os.O_WRONLY|os.O_CREATE|os.O_APPEND)
			go func() {
				_, err := f.Write([]byte("line\n"))
				done <- err
			}()
		}
		must(t, <-done)
		must(t, <-done)
		if got, err := host.ReadFile(d, "f"); err != nil || string(got) != "line\nline\n" {
			t.Errorf("ReadFile() = %q, %v; want both lines", got, err)
		}
	})
}

func TestSpaceOfRemovedOpenFile(t *testing.T) {
	d := newDisk(1)
	f := open(t, d, "f", os.O_RDWR|os.O_CREATE)
	_, err := f.Write(make([]byte, 10000))
	must(t, err)
	must(t, d.Remove("f"))
	must(t, f.Truncate(0))
	if used := d.Used(); used != 0 {
		t.Errorf("Used() = %d, want 0", used)
	}
}

func TestOverlappingStalls(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *event.Loop) {
		d := newDisk(1)
		first, second := d.Stall(), d.Stall()
		done := make(chan struct{})
		go func() {
			defer close(done)
			_, _ = d.Stat("/")
		}()
		synctest.Wait()
		second()
		synctest.Wait()
		select {
		case <-done:
			t.Error("Stat() returned while one of two stalls was active, want it to block")
		default:
		}
		first()
		<-done
	})
}

func TestMatches(t *testing.T) {
	for _, c := range []struct {
		pattern, name string
		want          bool
	}{
		{"", "/data/raft/1.wal", true}, {"*.wal", "/data/raft/1.wal", true}, {"*.wal", "1.wal", true},
		{"*.snap", "/data/raft/1.wal", false},
		{"/data/*/*.wal", "/data/raft/1.wal", true}, {"data/raft/*", "/data/raft/1.wal", true},
		{"/data/*", "data/1.wal", true},
		{"/data/*", "/data/raft/1.wal", false}, {"raft/*", "/data/raft/1.wal", false}, {"[", "[", false},
	} {
		if got := simdisk.Matches(c.pattern, c.name); got != c.want {
			t.Errorf("Matches(%q, %q) = %t, want %t", c.pattern, c.name, got, c.want)
		}
	}
}

func TestRotAndFailMatchPathPatterns(t *testing.T) {
	d := newDisk(1)
	must(t, d.MkdirAll("/a", 0o700))
	f := open(t, d, "/a/f", os.O_RDWR|os.O_CREATE)
	g := open(t, d, "/f", os.O_RDWR|os.O_CREATE)
	for _, file := range []host.File{f, g} {
		_, err := file.WriteAt(make([]byte, 100), 0)
		must(t, err)
	}
	if n := d.Rot("/a/*", 5); n != 5 || !bytes.Equal(d.Content("/f"), make([]byte, 100)) ||
		bytes.Equal(d.Content("/a/f"), make([]byte, 100)) {
		t.Errorf("Rot(/a/*, 5) = %d, want 5 flipped bits, all in /a/f", n)
	}
	if n := d.Rot("/b/*", 5); n != 0 {
		t.Errorf("Rot(/b/*, 5) without matching files = %d, want 0", n)
	}
	d.Fail(simdisk.FailRule{Op: "sync", Glob: "/a/*"})
	if err := f.Sync(); !errors.Is(err, syscall.EIO) {
		t.Errorf("Sync() of a file that matches the rule = %v, want EIO", err)
	}
	must(t, g.Sync())
}

func TestLowestLimitApplies(t *testing.T) {
	d := simdisk.New("d", immediateScheduler{}, discardTrace{}, 1, simdisk.Options{Capacity: 5 * 4096})
	f := open(t, d, "f", os.O_RDWR|os.O_CREATE)
	expectCapacity := func(pages int) {
		t.Helper()
		must(t, f.Truncate(0))
		n, err := f.WriteAt(make([]byte, 6*4096), 0)
		if n != pages*4096 || !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("WriteAt() = %d, %v; want %d, ENOSPC", n, err, pages*4096)
		}
	}
	expectCapacity(5)
	first, second := d.Limit(2*4096), d.Limit(3*4096)
	expectCapacity(2)
	first()
	expectCapacity(3)
	second()
	expectCapacity(5)
}

func TestReleasedLockCannotReleaseNextOne(t *testing.T) {
	d := newDisk(1)
	firstLock, err := d.Lock("lock")
	must(t, err)
	must(t, firstLock.Close())
	_, err = d.Lock("lock")
	must(t, err)
	_ = firstLock.Close() // closing again must not release the new lock
	if _, err := d.Lock("lock"); err == nil {
		t.Error("Lock() of a held lock = nil, want an error")
	}
}

func TestInvalidOperationsAndEmptyReads(t *testing.T) {
	d := newDisk(1)
	must(t, d.MkdirAll("a/b", 0o700))
	open(t, d, "f", os.O_RDWR|os.O_CREATE)
	if err := d.Rename("a", "a/b/c"); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("Rename() of a directory into itself = %v, want EINVAL", err)
	}
	if err := d.Rename("a", "f"); !errors.Is(err, syscall.ENOTDIR) {
		t.Errorf("Rename() of a directory over a file = %v, want ENOTDIR", err)
	}
	w := open(t, d, "f", os.O_WRONLY)
	if _, err := w.ReadAt(make([]byte, 1), 0); !errors.Is(err, syscall.EBADF) {
		t.Errorf("ReadAt() on a write-only file = %v, want EBADF", err)
	}
	r := open(t, d, "f", os.O_RDONLY)
	if err := r.Truncate(5); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("Truncate() on a read-only file = %v, want EINVAL", err)
	}
	if n, err := r.ReadAt(nil, 0); n != 0 || err != nil {
		t.Errorf("ReadAt(nil, 0) = %d, %v; want 0, nil", n, err)
	}
	if _, err := r.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("Read() at the end of the file = %v, want EOF", err)
	}
}

func TestStalledOperationFailsAfterKill(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *event.Loop) {
		d := newDisk(1)
		resume := d.Stall()
		done := make(chan error)
		go func() {
			_, err := d.OpenFile("f", os.O_RDWR|os.O_CREATE, 0o600)
			done <- err
		}()
		synctest.Wait()
		d.Kill()
		resume()
		if err := <-done; !errors.Is(err, fs.ErrClosed) {
			t.Errorf("OpenFile() of a killed process = %v, want ErrClosed", err)
		}
	})
}

func TestFailRuleSkipAndTimes(t *testing.T) {
	d := newDisk(1)
	f := open(t, d, "f", os.O_RDWR|os.O_CREATE)
	g := open(t, d, "g", os.O_RDWR|os.O_CREATE)
	d.Fail(simdisk.FailRule{Op: "write", Glob: "f", Skip: 2, Times: 1})
	for i, want := range []error{nil, nil, syscall.EIO, nil} {
		must(t, g.Sync())
		if _, err := g.Write([]byte("x")); err != nil {
			t.Errorf("Write() to a file without a rule = %v, want nil", err)
		}
		if _, err := f.Write([]byte("x")); !errors.Is(err, want) {
			t.Errorf("call %d of Write() = %v, want %v", i+1, err, want)
		}
	}
}

// TestOrderedJournal checks that with an ordered journal a power failure keeps a prefix of the directory
// operations, and that a sync of a file makes the earlier ones durable.
func TestOrderedJournal(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		for seed := range uint64(20) {
			d := simdisk.New("d", loop, discardTrace{}, seed, simdisk.Options{Ordered: true})
			open(t, d, "a", os.O_CREATE)
			must(t, open(t, d, "b", os.O_CREATE|os.O_WRONLY).Sync())
			open(t, d, "c", os.O_CREATE)
			open(t, d, "d", os.O_CREATE)
			d.Crash()
			exists := func(name string) bool { return simdisk.ViewOf(d).Peek(name) != nil }
			if !exists("a") || !exists("b") || exists("d") && !exists("c") {
				t.Errorf("seed %d: a, b, c, d exist = %v, %v, %v, %v; want a and b, and d only with c",
					seed, exists("a"), exists("b"), exists("c"), exists("d"))
			}
		}
	})
}
