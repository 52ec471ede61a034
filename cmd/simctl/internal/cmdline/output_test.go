package cmdline

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestCheckWritableDirChangesNothing(t *testing.T) {
	dir := t.TempDir()
	modified := time.Unix(1e9, 0)
	if err := os.Chtimes(dir, modified, modified); err != nil {
		t.Fatal(err)
	}
	if err := CheckWritableDir("-report", filepath.Join(dir, "runs")); err != nil {
		t.Fatalf("CheckWritableDir() of a new directory = %v, want nil", err)
	}
	info, err := os.Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.ModTime(); !got.Equal(modified) {
		t.Errorf("after CheckWritableDir(), the parent was modified at %v, want %v", got, modified)
	}
}

func TestCheckWritableDirRefuses(t *testing.T) {
	for _, dir := range []string{"output.go", "output.go/runs", "/proc/runs"} {
		if err := CheckWritableDir("-report", dir); !errors.Is(err, ErrInput) {
			t.Errorf("CheckWritableDir(%q) = %v, want ErrInput", dir, err)
		}
	}
}
