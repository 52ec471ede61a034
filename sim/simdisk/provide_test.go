package simdisk_test

import (
	"errors"
	"slices"
	"testing"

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
