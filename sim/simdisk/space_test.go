package simdisk_test

import (
	"errors"
	"syscall"
	"testing"
)

func TestMkdirNeedsSpace(t *testing.T) {
	for _, c := range []struct {
		name string
		free int64
		want error
	}{
		{"/new", 4095, syscall.ENOSPC},
		{"/old/new", 1, syscall.ENOSPC},
		{"/old", 1, nil},
		{"/new", 4096, nil},
	} {
		d := newDisk(1)
		must(t, d.MkdirAll("/old", 0o700))
		d.Limit(d.Used() + c.free)
		if err := d.MkdirAll(c.name, 0o700); !errors.Is(err, c.want) {
			t.Errorf("MkdirAll(%s) with %d free bytes = %v, want %v", c.name, c.free, err, c.want)
		}
	}
}
