package simdisk_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simdisk"
)

// outcomes applies a power failure to each of many clones of d, and returns their distinct descriptions, sorted.
func outcomes(d *simdisk.Disk, describe func(*simdisk.Disk) string) []string {
	seen := map[string]bool{}
	for seed := range uint64(300) {
		crashed := d.Clone(seed)
		crashed.Crash()
		seen[describe(crashed)] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

// existingNames returns a function that lists which of names exist on a disk.
func existingNames(names ...string) func(*simdisk.Disk) string {
	return func(d *simdisk.Disk) string {
		missing := func(name string) bool { return simdisk.ViewOf(d).Peek(name) == nil }
		return strings.Join(slices.DeleteFunc(slices.Clone(names), missing), " ")
	}
}

// runLengths describes the file "f" by its runs of equal bytes, such as "a*512 0*100".
func runLengths(d *simdisk.Disk) string {
	var all []string
	for b := string(d.Content("f")); b != ""; {
		rest := strings.TrimLeft(b, b[:1])
		all = append(all, fmt.Sprintf("%c*%d", max(b[0], '0'), len(b)-len(rest)))
		b = rest
	}
	return strings.Join(all, " ")
}

func fill(t *testing.T, f *simdisk.File, letter string, off, size int) {
	t.Helper()
	_, err := f.WriteAt([]byte(strings.Repeat(letter, size)), int64(off))
	must(t, err)
}

// durableFile creates and syncs the file "f", filled with size bytes of the letter a.
func durableFile(t *testing.T, d *simdisk.Disk, size int) *simdisk.File {
	t.Helper()
	f, err := d.Open("f", os.O_RDWR|os.O_CREATE)
	must(t, err)
	fill(t, f, "a", 0, size)
	must(t, errors.Join(f.Sync(), d.SyncDir("/")))
	return f
}

func TestTruncationIsAtomicInCrash(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*simdisk.Disk, *simdisk.File)
		want   []string
	}{
		{"to zero", func(_ *simdisk.Disk, f *simdisk.File) { must(t, f.Truncate(0)) }, []string{"", "a*5000"}},
		{"within a sector", func(_ *simdisk.Disk, f *simdisk.File) { must(t, f.Truncate(700)) }, []string{"a*5000", "a*700"}},
		{"twice", func(_ *simdisk.Disk, f *simdisk.File) { must(t, errors.Join(f.Truncate(4100), f.Truncate(10))) },
			[]string{"a*10", "a*4100", "a*5000"}},
		{"and an extension", func(_ *simdisk.Disk, f *simdisk.File) { must(t, errors.Join(f.Truncate(10), f.Truncate(5000))) },
			[]string{"a*10", "a*10 0*4990", "a*5000"}},
		{"and a write", func(_ *simdisk.Disk, f *simdisk.File) {
			must(t, f.Truncate(0))
			fill(t, f, "b", 0, 1)
		}, []string{"", "0*1", "a*5000", "b*1"}},
		{"after a write", func(_ *simdisk.Disk, f *simdisk.File) {
			fill(t, f, "b", 512, 512)
			must(t, f.Truncate(700))
		}, []string{"a*5000", "a*512 b*188", "a*512 b*512 a*3976", "a*700"}},
		{"and a sync", func(_ *simdisk.Disk, f *simdisk.File) { must(t, errors.Join(f.Truncate(0), f.Sync())) }, []string{""}},
		{"and a failed sync", func(d *simdisk.Disk, f *simdisk.File) {
			must(t, f.Truncate(0))
			d.Fail(simdisk.FailRule{Op: "sync"})
			_ = f.Sync() // fails with the injected error
		}, []string{"", "a*5000"}},
	} {
		d := newDisk(1)
		c.change(d, durableFile(t, d, 5000))
		if got := outcomes(d, runLengths); !slices.Equal(got, c.want) {
			t.Errorf("truncation %s: contents after Crash() = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestTruncationDuringSync(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		d := simdisk.New("d", loop, discardTrace{}, 1, simdisk.Options{Sync: netmodel.Constant(time.Second)})
		f := durableFile(t, d, 1000)
		fill(t, f, "b", 0, 2000)
		synced := make(chan error)
		go func() { synced <- f.Sync() }()
		synctest.Wait()
		must(t, f.Truncate(10))
		must(t, <-synced)
		if got, want := outcomes(d, runLengths), []string{"b*10", "b*2000"}; !slices.Equal(got, want) {
			t.Errorf("contents after Crash() = %q, want %q", got, want)
		}
	})
}

func TestSyncRangeSkipsOtherPages(t *testing.T) {
	d := newDisk(1)
	f := durableFile(t, d, 4097)
	fill(t, f, "b", 0, 4097)
	must(t, f.SyncRange(100, 1))
	if got, want := outcomes(d, runLengths), []string{"b*4096 a*1", "b*4097"}; !slices.Equal(got, want) {
		t.Errorf("contents after Crash() = %q, want %q", got, want)
	}
}

func TestSyncCoversOnlyEarlierNames(t *testing.T) {
	for _, c := range []struct {
		ordered bool
		sync    string
	}{{false, "/"}, {true, "/"}, {true, "early"}} {
		inBubble(t, func(t *testing.T, loop *event.Loop) {
			d := simdisk.New("d", loop, discardTrace{}, 1,
				simdisk.Options{Sync: netmodel.Constant(time.Second), Ordered: c.ordered})
			open(t, d, "early", os.O_CREATE)
			f, err := simdisk.ViewOf(d).Open(c.sync)
			must(t, err)
			synced := make(chan error)
			go func() { synced <- f.Sync() }()
			synctest.Wait()
			open(t, d, "late", os.O_CREATE)
			must(t, <-synced)
			got, want := outcomes(d, existingNames("early", "late")), []string{"early", "early late"}
			if !slices.Equal(got, want) {
				t.Errorf("%+v: names after Crash() = %q, want %q", c, got, want)
			}
		})
	}
}

func TestSyncOfNewDirectory(t *testing.T) {
	for ordered, want := range map[bool][]string{false: {"", "d d/x"}, true: {"d d/x"}} {
		d := simdisk.New("d", immediateScheduler{}, discardTrace{}, 1, simdisk.Options{Ordered: ordered})
		must(t, d.MkdirAll("d", 0o700))
		open(t, d, "d/x", os.O_CREATE)
		must(t, d.SyncDir("d"))
		if got := outcomes(d, existingNames("d", "d/x")); !slices.Equal(got, want) {
			t.Errorf("Ordered %t: names after Crash() = %q, want %q", ordered, got, want)
		}
	}
}

func TestAllocateReservesSpace(t *testing.T) {
	const page = 4096
	d := simdisk.New("d", immediateScheduler{}, discardTrace{}, 1, simdisk.Options{Capacity: 4 * page})
	f := durableFile(t, d, 1)
	expect := func(what string, err, wantErr error, pages int64) {
		t.Helper()
		if !errors.Is(err, wantErr) || d.Used() != pages*page {
			t.Errorf("%s: error %v with %d bytes used, want %v with %d", what, err, d.Used(), wantErr, pages*page)
		}
	}
	write := func(off int64) error {
		_, err := f.WriteAt([]byte("x"), off)
		return err
	}
	expect("Allocate of 5 pages", f.Allocate(0, 5*page, true), syscall.ENOSPC, 1)
	expect("Allocate of 4 pages", f.Allocate(0, 4*page, true), nil, 4)
	expect("a write to a reserved page", write(3*page), nil, 4)
	expect("a write to another page", write(4*page), syscall.ENOSPC, 4)
	must(t, f.Sync())
	d.Crash()
	f, err := d.Open("f", os.O_RDWR)
	expect("Open after a crash", err, nil, 4)
	expect("Truncate", f.Truncate(page+1), nil, 2)
	expect("Remove", d.Remove("f"), nil, 0)
}

func TestFaultsFollowRenamedFile(t *testing.T) {
	d := newDisk(1)
	f := durableFile(t, d, 1)
	must(t, d.Rename("f", "log"))
	d.Fail(simdisk.FailRule{Op: "sync", Glob: "log"})
	if err := f.Sync(); !errors.Is(err, syscall.EIO) {
		t.Errorf("Sync() after a rename to a name that matches a rule = %v, want EIO", err)
	}
}

func TestNameLengthLimit(t *testing.T) {
	d := newDisk(1)
	open(t, d, strings.Repeat("x", 255), os.O_CREATE)
	long := strings.Repeat("x", 256)
	_, err := d.OpenFile(long, os.O_CREATE, 0o600)
	for call, err := range map[string]error{
		"OpenFile": err, "MkdirAll": d.MkdirAll("d/"+long, 0o700), "Rename": d.Rename(long[1:], long),
	} {
		if !errors.Is(err, syscall.ENAMETOOLONG) {
			t.Errorf("%s with a name of 256 bytes = %v, want ENAMETOOLONG", call, err)
		}
	}
}

func TestOverwrittenPageKeepsItsOldContent(t *testing.T) {
	const page = 4096
	d := newDisk(1)
	f := durableFile(t, d, page)
	fill(t, f, "b", 0, page)
	fill(t, f, "c", 0, page)
	firstByte := func(d *simdisk.Disk) string { return string(d.Content("f")[:1]) }
	if got, want := outcomes(d, firstByte), []string{"a", "c"}; !slices.Equal(got, want) {
		t.Errorf("first bytes after Crash() = %q, want %q", got, want)
	}
}

func TestPathsAreCleaned(t *testing.T) {
	const deep = "1/2/3/4/5/6/7/8/9"
	d := newDisk(1)
	must(t, d.MkdirAll(deep, 0o700))
	for name, want := range map[string]bool{
		"": true, "//1/./2/": true, "../../1": true, "none/../1": true, deep: true, deep + "/../9": true, "1/../2": false,
	} {
		if got := simdisk.ViewOf(d).Peek(name) != nil; got != want {
			t.Errorf("Peek(%q) found a file: %t, want %t", name, got, want)
		}
	}
}
