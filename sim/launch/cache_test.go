package launch

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"
)

// TestUsedBinaryStays: users keep the path of a binary, and may run it long after its build.
func TestUsedBinaryStays(t *testing.T) {
	dir := t.TempDir()
	made := func(content string) (kept string) {
		t.Helper()
		building := filepath.Join(dir, "program")
		if err := os.WriteFile(building, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
		kept, _, err := keep(dir, building)
		if err != nil {
			t.Fatal(err)
		}
		return kept
	}
	used, unused := made("used"), made("unused")
	before := time.Now().Add(-48 * time.Hour)
	for _, name := range []string{used, unused} {
		if err := os.Chtimes(name, before, before); err != nil {
			t.Fatal(err)
		}
	}
	if again := made("used"); again != used {
		t.Errorf("the path of the binary changed from %s to %s", used, again)
	}
	made("another")
	if _, err := os.Stat(used); err != nil {
		t.Errorf("a used binary was removed: %v", err)
	}
	if _, err := os.Stat(unused); !os.IsNotExist(err) {
		t.Errorf("an unused binary was not removed: %v", err)
	}
}

// TestSweepRemovesLeastRecentlyUsed: each set of patches, and each clone, has its own folders,
// which may never be used again.
func TestSweepRemovesLeastRecentlyUsed(t *testing.T) {
	cache := t.TempDir()
	ago := func(name string, since time.Duration) {
		t.Helper()
		dir := filepath.Join(cache, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Join(dir, "content"), 0o755); err != nil {
			t.Fatal(err)
		}
		program := filepath.Join(dir, "content", "program")
		if err := os.WriteFile(program, nil, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(program, maxCacheBytes/2-1000); err != nil { // holes take no space
			t.Fatal(err)
		}
		lastUsed := time.Now().Add(-since)
		for _, name := range []string{program, filepath.Dir(program), dir} {
			if err := os.Chtimes(name, lastUsed, lastUsed); err != nil {
				t.Fatal(err)
			}
		}
	}
	ago("bin/now", 0)
	ago("bin/yesterday", 24*time.Hour)
	ago("overlay/last-week", 7*24*time.Hour)
	ago("bin/last-month", 30*24*time.Hour)
	left := func() (names []string) {
		t.Helper()
		all, err := filepath.Glob(filepath.Join(cache, "*", "*"))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range all {
			names = append(names, filepath.Base(name))
		}
		return names
	}
	building, err := lock(cache, syscall.LOCK_SH)
	if err != nil {
		t.Fatal(err)
	}
	sweep(cache)
	if got := left(); len(got) != 4 {
		t.Errorf("during a build only %v is left", got)
	}
	building()
	sweep(cache)
	if got, want := left(), []string{"now", "yesterday", "last-week"}; !slices.Equal(got, want) {
		t.Errorf("%v is left, want %v", got, want)
	}
}
