//go:build unix

package system_test

import (
	"os"
	"path/filepath"
	"testing"

	"tribune/impl/base/system"
)

func TestSocketReplacesEmptyDirectory(t *testing.T) {
	for _, c := range []struct {
		name       string
		create     func(path string) error
		isReplaced bool
	}{
		{"an empty directory", func(path string) error { return os.Mkdir(path, 0o755) }, true},
		{"a directory with content", func(path string) error { return os.MkdirAll(filepath.Join(path, "a"), 0o755) }, false},
		{"a regular file", func(path string) error { return os.WriteFile(path, nil, 0o644) }, false},
		{"a link to an empty directory", func(path string) error { return os.Symlink(t.TempDir(), path) }, false},
	} {
		path := filepath.Join(t.TempDir(), "s")
		if err := c.create(path); err != nil {
			t.Fatal(err)
		}
		l, err := system.ListenUnix(path, system.Owner{})
		if (err == nil) != c.isReplaced {
			t.Errorf("ListenUnix() in place of %s = %v; want success: %t", c.name, err, c.isReplaced)
		}
		if err == nil {
			_ = l.Close() // it has served no connection
		}
	}
}
