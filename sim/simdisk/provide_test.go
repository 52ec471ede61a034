package simdisk_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"tribune/impl/host"
	"tribune/sim/simdisk"
)

func TestProvidedFileSurvivesEarlierChanges(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*simdisk.Disk) error // applied to a disk with the durable files a/f and b/f
		file   string
		want   []string // the possible sets of directories after a power failure
	}{
		{"removed", func(d *simdisk.Disk) error { return d.Remove("a/f") }, "a/f", []string{"a b"}},
		{"renamed", func(d *simdisk.Disk) error { return d.Rename("a/f", "a/g") }, "a/f", []string{"a b"}},
		{"replaced and removed", func(d *simdisk.Disk) error {
			return errors.Join(d.Rename("b/f", "a/f"), d.Remove("a/f"))
		}, "a/f", []string{"a b"}},
		{"directory removed", func(d *simdisk.Disk) error {
			return errors.Join(d.Remove("a/f"), d.Remove("a"))
		}, "a/f", []string{"a b"}},
		{"directory renamed away", func(d *simdisk.Disk) error { return d.Rename("a", "c") }, "a/f",
			[]string{"a b", "a b c"}},
		{"directory renamed here", func(d *simdisk.Disk) error { return d.Rename("a", "c") }, "c/f", []string{"b c"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDisk(1)
			v := simdisk.ViewOf(d)
			must(t, v.ProvideFile("a/f", []byte("old")))
			must(t, v.ProvideFile("b/f", []byte("other")))
			must(t, c.change(d))
			must(t, v.ProvideFile(c.file, []byte("new")))
			content := func(d *simdisk.Disk) string { return string(d.Content(c.file)) }
			if got := outcomes(d, content); !slices.Equal(got, []string{"new"}) {
				t.Errorf("contents of %s after Crash() = %q, want only \"new\"", c.file, got)
			}
			if got := outcomes(d, existingNames("a", "b", "c")); !slices.Equal(got, c.want) {
				t.Errorf("directories after Crash() = %q, want %q", got, c.want)
			}
		})
	}
}

func TestMirror(t *testing.T) {
	dir := t.TempDir()
	file, content := filepath.Join(dir, "sub", "file"), bytes.Repeat([]byte("abc"), 5000)
	must(t, os.Mkdir(filepath.Dir(file), 0o700))
	must(t, os.WriteFile(file, content, 0o400))
	must(t, os.Symlink("sub/file", filepath.Join(dir, "link")))
	d := newDisk(1)
	v := simdisk.ViewOf(d)
	v.Provide(filepath.Join(dir, "sub", "own"))
	v.Mirror(dir)
	if entries, err := d.ReadDir(filepath.Dir(file)); len(entries) != 2 {
		t.Errorf("ReadDir(sub) = %v, %v; want file and own", entries, err)
	}
	if got := v.Readlink(filepath.Join(dir, "link")); got != "sub/file" {
		t.Errorf("Readlink(link) = %q, want sub/file", got)
	}
	if got, err := host.ReadFile(d, file); !bytes.Equal(got, content) {
		t.Errorf("ReadFile(sub/file) = %d bytes, %v; want the %d real ones", len(got), err, len(content))
	}
	must(t, host.ReplaceFile(d, file, nil))
	if got, err := os.ReadFile(file); !bytes.Equal(got, content) {
		t.Errorf("after a change on the disk, the real file has %d bytes, %v; want %d", len(got), err, len(content))
	}
}
