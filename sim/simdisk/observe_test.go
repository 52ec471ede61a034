package simdisk_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simdisk"
)

func TestObserverIsCalledBeforeAndAfterEachChange(t *testing.T) {
	d := newDisk(1)
	var observed []string
	d.Observe(func(o simdisk.Operation) <-chan struct{} {
		when := "before"
		if o.After {
			when = "after"
		}
		observed = append(observed, fmt.Sprintf("%s %s %s%s%s", when, o.Op, o.Name, o.From, o.Data))
		if o.Op == "write" {
			observed = append(observed, fmt.Sprintf("the file has %q", d.Content(o.Name)))
		}
		if o.Err != nil {
			observed = append(observed, "failed")
		}
		return nil
	})
	must(t, d.MkdirAll("/a", 0o700))
	f, err := d.OpenFile("/a/b", os.O_CREATE|os.O_RDWR, 0o600)
	must(t, err)
	_, err = d.OpenFile("/a/b", os.O_CREATE|os.O_RDWR, 0o600) // it exists: no create operation
	must(t, err)
	_, err = f.Write([]byte("x"))
	must(t, err)
	d.Fail(simdisk.FailRule{Op: "sync", Times: 1})
	if err := f.Sync(); !errors.Is(err, syscall.EIO) {
		t.Errorf("Sync() = %v, want EIO", err)
	}
	must(t, f.Truncate(3))
	_, err = d.OpenFile("/a/b", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	must(t, err)
	must(t, d.Rename("/a/b", "/a/c"))
	must(t, d.SyncDir("/a"))
	must(t, d.Remove("/a/c"))
	must(t, d.RemoveAll("/a"))
	want := []string{
		"before mkdir /a", "after mkdir /a", "before create /a/b", "after create /a/b",
		"before write /a/bx", `the file has ""`, "after write /a/bx", `the file has "x"`,
		"before sync /a/b", "after sync /a/b", "failed", "before truncate /a/b", "after truncate /a/b",
		"before truncate /a/b", "after truncate /a/b",
		"before rename /a/c/a/b", "after rename /a/c/a/b", "before syncdir /a", "after syncdir /a",
		"before remove /a/c", "after remove /a/c", "before remove /a", "after remove /a",
	}
	if !slices.Equal(observed, want) {
		t.Errorf("observed operations:\n%q\nwant\n%q", observed, want)
	}
	if d.Content("/a/c") != nil {
		t.Errorf("Content() of a removed file = %q, want nil", d.Content("/a/c"))
	}
}

func TestObserverDelaysOperation(t *testing.T) {
	d := newDisk(1)
	f, err := d.OpenFile("/a", os.O_CREATE|os.O_RDWR, 0o600)
	must(t, err)
	hold, done := make(chan struct{}), make(chan error)
	called := make(chan struct{})
	d.Observe(func(o simdisk.Operation) <-chan struct{} {
		if o.Op == "write" && !o.After {
			close(called)
			return hold
		}
		return nil
	})
	go func() {
		_, err := f.Write([]byte("x"))
		done <- err
	}()
	<-called
	if got := d.Content("/a"); len(got) != 0 {
		t.Errorf("Content(/a) while the observer holds the write = %q, want it empty", got)
	}
	close(hold)
	must(t, <-done)
	if got := d.Content("/a"); string(got) != "x" {
		t.Errorf("Content(/a) after the observer released the write = %q, want %q", got, "x")
	}
}

func TestLatestSlowdownApplies(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		defaults := simdisk.Options{Sync: netmodel.Constant(time.Millisecond)}
		d := simdisk.New("d", loop, discardTrace{}, 1, defaults)
		f, err := d.OpenFile("/a", os.O_CREATE|os.O_RDWR, 0o600)
		must(t, err)
		expectSyncTime := func(want time.Duration) {
			t.Helper()
			start := time.Now()
			must(t, f.Sync())
			if got := time.Since(start); got != want {
				t.Errorf("Sync() took %v, want %v", got, want)
			}
		}
		expectSyncTime(time.Millisecond)
		endFirst := d.Slow(netmodel.Constant(time.Second))
		expectSyncTime(time.Second)
		endSecond := d.Slow(netmodel.Constant(time.Minute))
		expectSyncTime(time.Minute)
		endFirst()
		expectSyncTime(time.Minute)
		endSecond()
		expectSyncTime(time.Millisecond)
	})
}

func TestTrimmedContentOmitsOnlyTheFinalHole(t *testing.T) {
	const page = 4096
	for _, tt := range []struct{ writeAt, size, want int64 }{
		{0, 1, 1},
		{0, 100 * page, page},
		{2 * page, 100 * page, 3 * page},
		{2 * page, page, 0},
	} {
		d := newDisk(1)
		f, err := d.OpenFile("/log", os.O_CREATE|os.O_RDWR, 0o600)
		must(t, err)
		_, err = f.WriteAt([]byte("x"), tt.writeAt)
		must(t, err)
		must(t, f.Truncate(tt.size))
		if got := d.TrimmedContent("/log"); !slices.Equal(got, d.Content("/log")[:tt.want]) {
			t.Errorf("after a write at %d and Truncate(%d), TrimmedContent has %d bytes, want the first %d of Content",
				tt.writeAt, tt.size, len(got), tt.want)
		}
	}
}
