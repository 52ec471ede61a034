package hosttest_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/host"
	"tribune/impl/host/hosttest"
)

func TestSyncedDataSurvivesPowerFailure(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := hosttest.NewDisk()
		f, err := d.OpenFile("/f", os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		var synced, written []byte
		grow := func(b []byte, n int) []byte { return append(b, make([]byte, max(0, n-len(b)))...) }
		for range rapid.IntRange(1, 20).Draw(t, "writes") {
			b := bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, rapid.IntRange(1, 1500).Draw(t, "length"))
			off := rapid.IntRange(0, 2000).Draw(t, "at")
			if _, err := f.WriteAt(b, int64(off)); err != nil {
				t.Fatal(err)
			}
			written = grow(written, off+len(b))
			copy(written[off:], b)
			if rapid.Bool().Draw(t, "sync") {
				if err := errors.Join(f.Sync(), d.SyncDir("/")); err != nil {
					t.Fatal(err)
				}
				synced = bytes.Clone(written)
			}
		}
		d.PowerFailure(rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)))
		if _, err := f.Stat(); err == nil {
			t.Fatal("Stat() succeeded after the power failure, want an error")
		}
		got, err := host.ReadFile(d, "/f")
		if synced == nil && errors.Is(err, fs.ErrNotExist) {
			return
		}
		if err != nil || len(got) != len(synced) && len(got) != len(written) {
			t.Fatalf("ReadFile() = %d bytes, %v; want %d (synced) or %d (written)", len(got), err, len(synced),
				len(written))
		}
		for i, b := range got {
			if old := grow(synced, len(written))[i]; b != old && b != written[i] {
				t.Fatalf("ReadFile(): byte %d = %d, want %d (synced) or %d (written)", i, b, old, written[i])
			}
		}
	})
}

func TestFailedSyncLosesData(t *testing.T) {
	d := hosttest.NewDisk()
	f, err := d.OpenFile("/f", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write([]byte("one")); err != nil {
		t.Fatal(err)
	}
	d.Fail(func(op, _ string) error {
		if op == "sync" {
			return syscall.EIO
		}
		return nil
	})
	if err := f.Sync(); !errors.Is(err, syscall.EIO) {
		t.Fatalf("Sync() = %v, want EIO", err)
	}
	d.Fail(nil)
	if err := errors.Join(f.Sync(), d.SyncDir("/")); err != nil {
		t.Fatal(err)
	}
	d.PowerFailure(rand.New(rand.NewPCG(1, 1)))
	if got, err := host.ReadFile(d, "/f"); err != nil || len(got) != 0 {
		t.Errorf("ReadFile() = %q, %v; want an empty file", got, err)
	}
}

func TestRenameWithoutSyncDirMayBeLost(t *testing.T) {
	lost, renamed := 0, 0
	for seed := range uint64(64) {
		d := hosttest.NewDisk()
		if err := errors.Join(d.MkdirAll("/a", 0o700), d.SyncDir("/")); err != nil {
			t.Fatal(err)
		}
		if err := host.ReplaceFile(d, "/a/kept", []byte("old")); err != nil {
			t.Fatal(err)
		}
		f, err := d.OpenFile("/a/new", os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(f, "new"); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(f.Sync(), d.Rename("/a/new", "/a/kept")); err != nil {
			t.Fatal(err)
		}
		d.PowerFailure(rand.New(rand.NewPCG(seed, 0)))
		switch got, err := host.ReadFile(d, "/a/kept"); string(got) {
		case "old":
			lost++
		case "new":
			renamed++
		default:
			t.Fatalf("seed %d: ReadFile() = %q, %v; want the old or the new content", seed, got, err)
		}
	}
	if lost == 0 || renamed == 0 {
		t.Errorf("the rename was lost %d times and kept %d times, want both to happen", lost, renamed)
	}
}

func TestLock(t *testing.T) {
	for _, fsys := range []host.FS{hosttest.NewDisk(), host.Real().FS()} {
		name := t.TempDir() + "/lock"
		if err := fsys.MkdirAll(name[:len(name)-5], 0o700); err != nil {
			t.Fatal(err)
		}
		first, err := fsys.Lock(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := fsys.Lock(name); !errors.Is(err, syscall.EWOULDBLOCK) {
			t.Errorf("%T: second Lock() = %v, want EWOULDBLOCK", fsys, err)
		}
		if err := first.Close(); err != nil {
			t.Fatal(err)
		}
		second, err := fsys.Lock(name)
		if err != nil {
			t.Fatalf("%T: Lock() after Close() failed: %v", fsys, err)
		}
		if err := second.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// withPowerFailures runs f on fresh disks, injecting EIO from operation n on, for n = 0, 1, ... until f
// succeeds. Each run ends with a power failure; then verify gets the disk and whether f succeeded.
func withPowerFailures(
	t *testing.T, prepare, f func(d *hosttest.Disk) error, verify func(d *hosttest.Disk, succeeded bool),
) {
	t.Helper()
	for failAfter, succeeded := 0, false; !succeeded; failAfter++ {
		for seed := range uint64(16) {
			d := hosttest.NewDisk()
			if err := prepare(d); err != nil {
				t.Fatal(err)
			}
			ops := 0
			d.Fail(func(string, string) error {
				if ops++; ops > failAfter {
					return syscall.EIO
				}
				return nil
			})
			succeeded = f(d) == nil
			d.Fail(nil)
			d.PowerFailure(rand.New(rand.NewPCG(seed, uint64(failAfter))))
			verify(d, succeeded)
		}
	}
}

func TestReplaceFileSurvivesPowerFailure(t *testing.T) {
	long := string(bytes.Repeat([]byte("new"), 700))
	withPowerFailures(t,
		func(d *hosttest.Disk) error { return host.ReplaceFile(d, "/f", []byte("old")) },
		func(d *hosttest.Disk) error { return host.ReplaceFile(d, "/f", []byte(long)) },
		func(d *hosttest.Disk, succeeded bool) {
			got, err := host.ReadFile(d, "/f")
			if err != nil || string(got) != long && (succeeded || string(got) != "old") {
				t.Fatalf("ReadFile() = %.20q, %v; want the new content, or the old if ReplaceFile failed "+
					"(succeeded: %t)", got, err, succeeded)
			}
			if err := host.ReplaceFile(d, "/f", []byte("next")); err != nil {
				t.Fatalf("ReplaceFile() after the power failure = %v, want nil", err)
			}
		})
}
