package simdisk_test

import (
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/sim/simdisk"
)

// write writes a file from its beginning, without a sync.
func write(t rapid.TB, d *simdisk.Disk, name, text string) {
	t.Helper()
	f, err := d.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	must(t, err)
	_, err = f.Write([]byte(text))
	must(t, err)
	must(t, f.Close())
}

// syncFile makes a file's content durable.
func syncFile(t rapid.TB, d *simdisk.Disk, name string) {
	t.Helper()
	f, err := d.OpenFile(name, os.O_WRONLY, 0o600)
	must(t, err)
	must(t, f.Sync())
	must(t, f.Close())
}

// TestLossesNameTheLostChange checks, for several kinds of change, the losses that a power failure may report.
func TestLossesNameTheLostChange(t *testing.T) {
	const dirNotSynced = " (its directory was not synced since)"
	for _, c := range []struct {
		name   string
		change func(d *simdisk.Disk)
		losses []string // possible results of Losses().String(), apart from ""
	}{
		{"a synced file in an unsynced directory", func(d *simdisk.Disk) {
			write(t, d, "/data/log", "hello")
			syncFile(t, d, "/data/log")
		}, []string{"the file /data/log" + dirNotSynced}},
		{"an unsynced write", func(d *simdisk.Disk) { write(t, d, "/data/old", "HELLO") },
			[]string{"5 bytes of /data/old (not synced)"}},
		{"a truncation", func(d *simdisk.Disk) {
			f, err := d.OpenFile("/data/old", os.O_WRONLY|os.O_TRUNC, 0o600)
			must(t, err)
			must(t, f.Close())
		}, []string{"the truncation of /data/old (not synced)"}},
		{"a rename", func(d *simdisk.Disk) { must(t, d.Rename("/data/old", "/data/new")) },
			[]string{"the rename of /data/old to /data/new" + dirNotSynced}},
		{"a replaced file", func(d *simdisk.Disk) {
			write(t, d, "/data/temp", "new")
			syncFile(t, d, "/data/temp")
			must(t, d.Rename("/data/temp", "/data/old"))
		}, []string{
			"the new version of /data/old" + dirNotSynced, "the rename of /data/temp to /data/old" + dirNotSynced,
		}},
		{"a removal", func(d *simdisk.Disk) { must(t, d.Remove("/data/old")) },
			[]string{"the removal of /data/old" + dirNotSynced}},
		{"several removals", func(d *simdisk.Disk) {
			must(t, d.MkdirAll("/data/dir", 0o700))
			write(t, d, "/data/dir/in", "hello")
			must(t, d.SyncDir("/data/dir"))
			must(t, d.SyncDir("/data"))
			syncFile(t, d, "/data/dir/in")
			must(t, d.RemoveAll("/data/dir"))
			must(t, d.Remove("/data/old"))
		}, []string{
			"2 removals, such as that of /data/dir" + dirNotSynced, "the removal of /data/dir" + dirNotSynced,
			"the removal of /data/old" + dirNotSynced,
		}},
		{"a directory", func(d *simdisk.Disk) {
			must(t, d.MkdirAll("/data/dir", 0o700))
			for i := range 5 {
				write(t, d, fmt.Sprintf("/data/dir/%d", i), "hello")
				syncFile(t, d, fmt.Sprintf("/data/dir/%d", i))
			}
			must(t, d.SyncDir("/data/dir"))
		}, []string{"the directory /data/dir" + dirNotSynced}},
	} {
		t.Run(c.name, func(t *testing.T) {
			seen := map[string]bool{}
			for seed := range uint64(100) {
				d := newDisk(seed)
				simdisk.ViewOf(d).Provide("/data")
				write(t, d, "/data/old", "hello")
				syncFile(t, d, "/data/old")
				must(t, d.SyncDir("/data"))
				c.change(d)
				d.Crash()
				seen[d.Losses().String()] = true
			}
			want := slices.Sorted(slices.Values(append(c.losses, "")))
			if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, want) {
				t.Errorf("Losses() over all seeds = %q, want %q", got, want)
			}
		})
	}
}

func TestLossesAreSortedAndAbbreviated(t *testing.T) {
	var all simdisk.Losses
	for i, want := range []string{"", "0", "0, 1", "0, 1, 2", "0, 1, 2, and 1 more", "0, 1, 2, and 2 more"} {
		if got := all.String(); got != want {
			t.Errorf("String() of %d losses = %q, want %q", i, got, want)
		}
		all = append(all, simdisk.Loss{What: fmt.Sprint(i)})
	}
	for seed := range uint64(50) {
		d := newDisk(seed)
		for i := range 9 {
			write(t, d, fmt.Sprintf("/%d", i), strings.Repeat("x", i*i*100))
		}
		bySizeDesc := func(a, b simdisk.Loss) int { return int(b.Size - a.Size) }
		d.Crash()
		if lost := d.Losses(); !slices.IsSortedFunc(lost, bySizeDesc) {
			t.Fatalf("seed %d: Losses() = %+v, want them sorted by descending size", seed, lost)
		}
	}
}

// contents describes all files and directories with their inodes.
func contents(t rapid.TB, d *simdisk.Disk) string {
	var b strings.Builder
	var walk func(dir string)
	walk = func(dir string) {
		entries, err := d.ReadDir(dir)
		must(t, err)
		for _, e := range entries {
			name := path.Join(dir, e.Name())
			inode := simdisk.ViewOf(d).Peek(name).Sys().(simdisk.Attributes).Inode
			fmt.Fprintf(&b, "%s %d %q\n", name, inode, d.Content(name))
			if e.IsDir() {
				walk(name)
			}
		}
	}
	walk("/")
	return b.String()
}

// TestLossesMatchChanges checks that a power failure reports losses if and only if it changes what programs see.
func TestLossesMatchChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := newDisk(rapid.Uint64().Draw(t, "seed"))
		must(t, d.MkdirAll("/d", 0o700))
		names := rapid.SampledFrom([]string{"/a", "/b", "/d/a", "/d/b"})
		ops := rapid.SampledFrom([]string{"write", "sync", "truncate", "rename", "link", "remove", "syncdir"})
		for i := range rapid.IntRange(0, 12).Draw(t, "changes") {
			name, other := names.Draw(t, "name"), names.Draw(t, "other")
			switch ops.Draw(t, "op") {
			case "write":
				write(t, d, name, strings.Repeat(fmt.Sprint(i), rapid.IntRange(0, 1500).Draw(t, "size")))
			case "sync":
				if d.Content(name) != nil {
					syncFile(t, d, name)
				}
			case "truncate":
				if f, err := d.OpenFile(name, os.O_WRONLY, 0o600); err == nil {
					must(t, f.Truncate(rapid.Int64Range(0, 1500).Draw(t, "size")))
				}
			case "rename":
				_ = d.Rename(name, other) // an error changes nothing
			case "link":
				_ = d.Make(other, simdisk.HardLink(name))
			case "remove":
				_ = d.Remove(name)
			case "syncdir":
				must(t, d.SyncDir(path.Dir(name)))
			}
		}
		before := contents(t, d)
		d.Crash()
		lost := d.Losses()
		if after := contents(t, d); (before == after) != (len(lost) == 0) {
			t.Fatalf("Losses() = %q, want losses if and only if these differ:\n%s\n%s", lost, before, after)
		}
	})
}
