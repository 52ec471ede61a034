package simdisk_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/impl/host"
	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

type discardTrace struct{}

func (discardTrace) Record(trace.Event) {}

// immediateScheduler is an event.Scheduler that runs each event at once, which is enough for a disk without latency.
type immediateScheduler struct{}

func (immediateScheduler) Now() time.Duration { return 0 }

func (immediateScheduler) After(_ time.Duration, f func()) *event.Event {
	f()
	return nil
}

func newDisk(seed uint64) *simdisk.Disk {
	return simdisk.New("d", immediateScheduler{}, discardTrace{}, seed, simdisk.Options{})
}

func must(t interface {
	Helper()
	Fatal(...any)
}, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// model tracks the content of a file that programs see, and the contents that the file may have after a crash.
type model struct {
	cache     []byte   // the content that programs see
	synced    []byte   // the content at the last sync
	versions  [][]byte // all contents since then, the synced one first
	truncated [][]byte // these contents after a later truncation, which may survive without the writes before it
	growths   [][2]int // for each write since then, the range of lengths that it may leave in a crash
}

const sector = 512

// checkPossible returns an error if content is impossible after a crash. Each sector has one of its
// contents since the last sync, possibly cut by a later truncation. The file has one of
// its lengths since then, or ends within the bytes by which a write extended it.
func (m *model) checkPossible(content []byte) error {
	n := len(content)
	isOldLength := slices.ContainsFunc(m.versions, func(w []byte) bool { return len(w) == n })
	if !isOldLength && !slices.ContainsFunc(m.growths, func(g [2]int) bool { return g[0] <= n && n <= g[1] }) {
		return fmt.Errorf("the file has %d bytes, which it has not had since the last sync (synced: %d, cached: %d)",
			n, len(m.synced), len(m.cache))
	}
	for off := 0; off < len(content); off += sector {
		got := content[off:min(off+sector, len(content))]
		ok := slices.ContainsFunc(slices.Concat(m.versions, m.truncated), func(w []byte) bool {
			padded := make([]byte, off+sector)
			copy(padded, w[:min(len(w), off+sector)])
			return bytes.Equal(padded[off:off+len(got)], got)
		})
		if !ok {
			return fmt.Errorf("sector %d has content that it has not had since the last sync", off/sector)
		}
	}
	return nil
}

func TestSyncedDataSurvivesCrash(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := newDisk(rapid.Uint64().Draw(t, "seed"))
		f, err := d.OpenFile("f", os.O_RDWR|os.O_CREATE, 0o600)
		must(t, err)
		must(t, f.Sync())
		must(t, d.SyncDir("/"))
		m := &model{versions: [][]byte{nil}}
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			switch rapid.SampledFrom([]string{"write", "write", "write", "sync", "truncate"}).Draw(t, "step") {
			case "write":
				off := rapid.IntRange(0, 5000).Draw(t, "at")
				b := rapid.SliceOfN(rapid.Byte(), 1, 3000).Draw(t, "bytes")
				_, err := f.WriteAt(b, int64(off))
				must(t, err)
				next := make([]byte, max(len(m.cache), off+len(b)))
				copy(next, m.cache)
				copy(next[off:], b)
				m.growths = append(m.growths, [2]int{max(off, len(m.cache)), len(next)})
				m.cache = next
				m.versions = append(m.versions, next)
			case "truncate":
				size := rapid.IntRange(0, 6000).Draw(t, "size")
				must(t, f.Truncate(int64(size)))
				for _, w := range m.versions {
					m.truncated = append(m.truncated, w[:min(size, len(w))])
				}
				next := make([]byte, size)
				copy(next, m.cache)
				m.cache = next
				m.versions = append(m.versions, next)
			case "sync":
				must(t, f.Sync())
				m.synced = m.cache
				m.versions = [][]byte{m.cache}
				m.truncated, m.growths = nil, nil
			}
		}
		before, err := host.ReadFile(d, "f")
		must(t, err)
		if !bytes.Equal(before, m.cache) {
			t.Fatalf("ReadFile() before the crash = %x, want %x", before, m.cache)
		}
		d.Crash()
		after, err := host.ReadFile(d, "f")
		must(t, err)
		if err := m.checkPossible(after); err != nil {
			t.Fatal(err)
		}
		if len(m.versions) == 1 && !bytes.Equal(after, m.synced) {
			t.Fatalf("ReadFile() after Sync() and Crash() = %x, want %x", after, m.synced)
		}
		if _, err := f.Write([]byte("x")); !errors.Is(err, fs.ErrClosed) {
			t.Fatalf("Write() on a handle from before the crash = %v, want ErrClosed", err)
		}
	})
}

func TestReplaceIsAtomicInCrash(t *testing.T) {
	for seed := range uint64(200) {
		d := newDisk(seed)
		must(t, host.ReplaceFile(d, "f", []byte("old")))
		temp, err := d.OpenFile("f.tmp", os.O_WRONLY|os.O_CREATE, 0o600)
		must(t, err)
		_, err = temp.Write([]byte("new"))
		must(t, err)
		must(t, temp.Sync())
		must(t, d.Rename("f.tmp", "f"))
		d.Crash()
		got, err := host.ReadFile(d, "f")
		must(t, err)
		if string(got) != "old" && string(got) != "new" {
			t.Fatalf("seed %d: content = %q, want old or new", seed, got)
		}
	}
}

func TestNamesNeedSyncDir(t *testing.T) {
	lost := 0
	for seed := range uint64(100) {
		d := newDisk(seed)
		f, err := d.OpenFile("f", os.O_WRONLY|os.O_CREATE, 0o600)
		must(t, err)
		must(t, f.Sync())
		if seed%2 == 0 {
			must(t, d.SyncDir("/"))
		}
		d.Crash()
		_, err = d.Stat("f")
		switch {
		case seed%2 == 0 && err != nil:
			t.Fatalf("seed %d: Stat(f) after SyncDir() and Crash() = %v, want nil", seed, err)
		case err != nil:
			lost++
		}
	}
	if lost == 0 || lost == 50 {
		t.Errorf("%d of 50 unsynced names are lost, want some but not all", lost)
	}
}

func TestKillLosesNoData(t *testing.T) {
	d := newDisk(1)
	f, err := d.OpenFile("f", os.O_WRONLY|os.O_CREATE, 0o600)
	must(t, err)
	_, err = f.Write([]byte("hello"))
	must(t, err)
	_, err = d.Lock("lock")
	must(t, err)
	if _, err := d.Lock("lock"); err == nil {
		t.Error("Lock() of a held lock = nil, want an error")
	}
	d.Kill()
	got, err := host.ReadFile(d, "f")
	if err != nil || string(got) != "hello" {
		t.Errorf("ReadFile() = %q, %v; want hello", got, err)
	}
	if _, err := d.Lock("lock"); err != nil {
		t.Errorf("Lock() after Kill() = %v, want nil", err)
	}
}

func TestFaultsReturnSystemErrors(t *testing.T) {
	d := newDisk(1)
	if _, err := d.OpenFile("no/such", os.O_RDONLY, 0); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("OpenFile(no/such) = %v, want ErrNotExist", err)
	}
	f, err := d.OpenFile("f", os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	must(t, err)
	if _, err := d.OpenFile("f", os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); !errors.Is(err, fs.ErrExist) {
		t.Errorf("OpenFile(f, O_EXCL) = %v, want ErrExist", err)
	}
	remove := d.Fail(simdisk.FailRule{Op: "sync", Glob: "f"})
	if err := f.Sync(); !errors.Is(err, syscall.EIO) {
		t.Errorf("Sync() = %v, want EIO", err)
	}
	remove()
	must(t, f.Sync())
	d.Limit(8192)
	n, err := f.Write(make([]byte, 20000))
	if !errors.Is(err, syscall.ENOSPC) || n != 8192 {
		t.Errorf("Write() on a disk of 8192 bytes = %d, %v; want 8192, ENOSPC", n, err)
	}
	if _, err := f.ReadAt(make([]byte, 1), 8192); !errors.Is(err, io.EOF) {
		t.Errorf("ReadAt() past the end = %v, want EOF", err)
	}
	must(t, d.Remove("f"))
	if used := d.Used(); used != 0 {
		t.Errorf("Used() after all files were removed = %d, want 0", used)
	}
}

func TestLaterSyncDoesNotRepairFailedOne(t *testing.T) {
	d := newDisk(1)
	f, err := d.OpenFile("f", os.O_RDWR|os.O_CREATE, 0o600)
	must(t, err)
	_, err = f.Write([]byte("old"))
	must(t, err)
	must(t, f.Sync())
	must(t, d.SyncDir("/"))
	_, err = f.WriteAt([]byte("new"), 0)
	must(t, err)
	remove := d.Fail(simdisk.FailRule{Op: "sync"})
	if err := f.Sync(); err == nil {
		t.Fatal("Sync() = nil, want the injected error")
	}
	remove()
	must(t, f.Sync())
	d.Crash()
	got, err := host.ReadFile(d, "f")
	if err != nil || string(got) != "old" {
		t.Errorf("ReadFile() after a failed sync and a crash = %q, %v; want old", got, err)
	}
}

func TestSyncWaitsForLatencyAndStall(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		d := simdisk.New("d", loop, discardTrace{}, 1, simdisk.Options{Sync: netmodel.Constant(time.Second)})
		f, err := d.OpenFile("f", os.O_RDWR|os.O_CREATE, 0o600)
		must(t, err)
		start := time.Now()
		must(t, f.Sync())
		must(t, d.SyncDir("/"))
		if took := time.Since(start); took != 2*time.Second {
			t.Errorf("Sync() and SyncDir() with a latency of 1s took %v, want 2s", took)
		}
		resume := d.Stall()
		time.AfterFunc(5*time.Second, resume)
		start = time.Now()
		must(t, f.Sync())
		if took := time.Since(start); took != 6*time.Second {
			t.Errorf("Sync() with a latency of 1s during a stall of 5s took %v, want 6s", took)
		}
	})
}
