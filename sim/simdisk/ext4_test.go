package simdisk_test

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simdisk"
)

func TestOrderedSyncNeedsMetadata(t *testing.T) {
	const page = 4096
	type file = *simdisk.File
	fsync := file.Sync
	fdatasync := func(f file) error { return f.SyncData(0, 100*page) }
	write := func(off int) func(*simdisk.Disk, file) {
		return func(_ *simdisk.Disk, f file) { fill(t, f, "b", off, 1) }
	}
	nothing := func(*simdisk.Disk, file) {}
	for _, c := range []struct {
		name    string
		change  func(*simdisk.Disk, file) // the file has a written page, a hole, a reserved page and a byte
		sync    func(file) error
		commits bool
	}{
		{"fsync of an unchanged file", nothing, fsync, false},
		{"fdatasync of an unchanged file", nothing, fdatasync, false},
		{"fsync after an overwrite", write(0), fsync, true},
		{"fdatasync after an overwrite", write(0), fdatasync, false},
		{"fdatasync after a write to a hole", write(page), fdatasync, true},
		{"fdatasync after a write to a reserved page", write(2 * page), fdatasync, true},
		{"fdatasync after an append", write(3*page + 1), fdatasync, true},
		{"fdatasync after a truncation", func(_ *simdisk.Disk, f file) { must(t, f.Truncate(1)) }, fdatasync, true},
		{"fdatasync after fallocate", func(_ *simdisk.Disk, f file) { must(t, f.Allocate(page, 1, false)) }, fdatasync, true},
		{"fsync after chmod", func(_ *simdisk.Disk, f file) { f.SetMode(0o400) }, fsync, true},
		{"fsync of a renamed file", func(d *simdisk.Disk, _ file) { must(t, d.Rename("f", "g")) }, fsync, true},
		{"fdatasync of a renamed file", func(d *simdisk.Disk, _ file) { must(t, d.Rename("f", "g")) }, fdatasync, false},
		{"fsync after an overwrite and fdatasync", func(_ *simdisk.Disk, f file) {
			fill(t, f, "b", 0, 1)
			must(t, fdatasync(f))
		}, fsync, true},
		{"fsync after a failed one", func(d *simdisk.Disk, f file) {
			must(t, f.Truncate(1))
			d.Fail(simdisk.FailRule{Op: "sync", Times: 1})
			_ = f.Sync() // fails with the injected error
		}, fsync, true},
	} {
		d := simdisk.New("d", immediateScheduler{}, discardTrace{}, 1, simdisk.Options{Ordered: true})
		open(t, d, "old", os.O_CREATE)
		f := durableFile(t, d, page)
		fill(t, f, "a", 3*page, 1)
		must(t, errors.Join(f.Allocate(2*page, page, false), f.Sync(), d.Rename("old", "new")))
		c.change(d, f)
		must(t, c.sync(f))
		want := []string{"new", "old"}
		if c.commits {
			want = []string{"new"}
		}
		if got := outcomes(d, existingNames("old", "new")); !slices.Equal(got, want) {
			t.Errorf("a rename, then %s: names after Crash() = %q, want %q", c.name, got, want)
		}
	}
}

func TestOrderedFdatasyncSavesNewFile(t *testing.T) {
	d := simdisk.New("d", immediateScheduler{}, discardTrace{}, 1, simdisk.Options{Ordered: true})
	must(t, open(t, d, "new", os.O_CREATE).(*simdisk.File).SyncData(0, 1))
	if got, want := outcomes(d, existingNames("new")), []string{"new"}; !slices.Equal(got, want) {
		t.Errorf("fdatasync of a new, empty file: names after Crash() = %q, want %q", got, want)
	}
}

func TestKillTearsWriteAtPageBoundary(t *testing.T) {
	for _, c := range []struct {
		name  string
		sizes []int // of concurrent appends to a file of 100 bytes
		want  []string
	}{
		{"within a page", []int{3996}, []string{"a*100"}},
		{"across a boundary", []int{3997}, []string{"a*100", "a*100 b*3996"}},
		{"across two boundaries", []int{10000}, []string{"a*100", "a*100 b*3996", "a*100 b*8092"}},
		{"behind another write", []int{5000, 5000}, []string{"a*100", "a*100 b*3996"}},
	} {
		seen := map[string]bool{}
		inBubble(t, func(t *testing.T, loop *event.Loop) {
			for seed := range uint64(60) {
				d := simdisk.New("d", loop, discardTrace{}, seed, simdisk.Options{Write: netmodel.Constant(time.Second)})
				f := durableFile(t, d, 100)
				for i, size := range c.sizes {
					data := []byte(strings.Repeat(string(rune('b'+i)), size))
					go func() { _, _ = f.Append(data) }() // fails, since the process ends
					synctest.Wait()
					clear(data) // as if the memory of the process were gone
				}
				d.Kill()
				time.Sleep(2 * time.Second)
				seen[runLengths(d)] = true
			}
		})
		if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, c.want) {
			t.Errorf("a write %s: contents after Kill() = %q, want %q", c.name, got, c.want)
		}
	}
}
