package simdisk_test

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"

	"tribune/sim/simdisk"
)

func TestReadOnlyDiskRefusesOnlyChanges(t *testing.T) {
	type operation func(*simdisk.Disk, *simdisk.File) error
	open := func(name string, flag int) operation {
		return func(d *simdisk.Disk, _ *simdisk.File) error {
			_, err := d.Open(name, flag)
			return err
		}
	}
	write := func(_ *simdisk.Disk, f *simdisk.File) error {
		_, err := f.WriteAt([]byte("b"), 0)
		return err
	}
	read := func(_ *simdisk.Disk, f *simdisk.File) error {
		_, err := f.ReadAt(make([]byte, 1), 0)
		return err
	}
	for name, c := range map[string]struct {
		do   operation
		want error
	}{
		"write":                  {write, syscall.EROFS},
		"sync":                   {func(_ *simdisk.Disk, f *simdisk.File) error { return f.Sync() }, syscall.EROFS},
		"truncate":               {func(_ *simdisk.Disk, f *simdisk.File) error { return f.Truncate(0) }, syscall.EROFS},
		"allocate":               {func(_ *simdisk.Disk, f *simdisk.File) error { return f.Allocate(0, 99, true) }, syscall.EROFS},
		"sync of a directory":    {func(d *simdisk.Disk, _ *simdisk.File) error { return d.SyncDir("/") }, syscall.EROFS},
		"rename":                 {func(d *simdisk.Disk, _ *simdisk.File) error { return d.Rename("f", "g") }, syscall.EROFS},
		"remove":                 {func(d *simdisk.Disk, _ *simdisk.File) error { return d.Remove("f") }, syscall.EROFS},
		"link":                   {func(d *simdisk.Disk, _ *simdisk.File) error { return d.Make("g", simdisk.HardLink("f")) }, syscall.EROFS},
		"mkdir":                  {func(d *simdisk.Disk, _ *simdisk.File) error { return d.MkdirAll("g", 0o700) }, syscall.EROFS},
		"mkdir of an old one":    {func(d *simdisk.Disk, _ *simdisk.File) error { return d.MkdirAll("dir", 0o700) }, nil},
		"create":                 {open("g", os.O_RDONLY|os.O_CREATE), syscall.EROFS},
		"open for writing":       {open("f", os.O_WRONLY), syscall.EROFS},
		"open with O_TRUNC":      {open("f", os.O_RDONLY|os.O_TRUNC), syscall.EROFS},
		"open for reading":       {open("f", os.O_RDONLY|os.O_CREATE), nil},
		"open of a missing file": {open("g", os.O_WRONLY), syscall.ENOENT},
		"exclusive open":         {open("f", os.O_WRONLY|os.O_CREATE|os.O_EXCL), syscall.EEXIST},
		"read":                   {read, nil},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(1)
			must(t, d.MkdirAll("dir", 0o700))
			f := durableFile(t, d, 10)
			undo := d.ReadOnly()
			d.ReadOnly()() // the end of an overlapping fault does not end the first
			if err := c.do(d, f); !errors.Is(err, c.want) {
				t.Errorf("on a read-only disk, the error is %v, want %v", err, c.want)
			}
			if content, names := runLengths(d), existingNames("f", "g")(d); content != "a*10" || names != "f" {
				t.Errorf("a read-only disk has the files %q, and f holds %q; want only f, with a*10", names, content)
			}
			undo()
			if err := c.do(d, f); errors.Is(err, syscall.EROFS) {
				t.Errorf("after the fault, the error is still %v", err)
			}
		})
	}
}

func TestSyncOnReadOnlyDiskLosesItsData(t *testing.T) {
	d := newDisk(1)
	f := durableFile(t, d, 10)
	fill(t, f, "b", 0, 10)
	undo := d.ReadOnly()
	if err := f.Sync(); err == nil {
		t.Fatal("Sync() on a read-only disk = nil, want an error")
	}
	undo()
	must(t, f.Sync())
	if got := outcomes(d, runLengths); !slices.Contains(got, "a*10") {
		t.Errorf("after a power failure, f holds one of %q, want the old a*10 among them", got)
	}
}
