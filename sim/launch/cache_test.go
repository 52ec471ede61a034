package launch

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// bracketDir returns a new directory whose path does not match itself as a glob pattern.
func bracketDir(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "cache[1]")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Callers keep the path of a binary, and may run it long after its build.
func TestStoreBinaryRemovesOnlyUnusedBinaries(t *testing.T) {
	dir := bracketDir(t)
	store := func(content string) (stored string) {
		t.Helper()
		output := filepath.Join(dir, "program")
		_ = os.Remove(output) // as the go command does
		if err := os.WriteFile(output, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
		stored, _, err := storeBinary(dir, output)
		if err != nil {
			t.Fatal(err)
		}
		return stored
	}
	used, unused := store("used"), store("unused")
	twoDaysAgo := time.Now().Add(-48 * time.Hour)
	for _, name := range []string{used, unused} {
		if err := os.Chtimes(name, twoDaysAgo, twoDaysAgo); err != nil {
			t.Fatal(err)
		}
	}
	if path := store("used"); path != used {
		t.Errorf("storeBinary() of the same content = %s, want %s", path, used)
	}
	store("another")
	if _, err := os.Stat(used); err != nil {
		t.Errorf("Stat() of the used binary after storeBinary() = %v, want nil", err)
	}
	if _, err := os.Stat(unused); !os.IsNotExist(err) {
		t.Errorf("Stat() of the unused binary after storeBinary() = %v, want ErrNotExist", err)
	}
}

// Each set of patches and each clone of the repository gets new cache directories, which may never be used again.
func TestSweepRemovesLeastRecentlyUsed(t *testing.T) {
	cache := bracketDir(t)
	addEntry := func(name string, age time.Duration) {
		t.Helper()
		dir := filepath.Join(cache, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Join(dir, "content"), 0o755); err != nil {
			t.Fatal(err)
		}
		program := filepath.Join(dir, "content", "program")
		if err := os.WriteFile(program, nil, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(program, maxCacheBytes/2-1000); err != nil { // a sparse file takes no space
			t.Fatal(err)
		}
		lastUsed := time.Now().Add(-age)
		for _, name := range []string{program, filepath.Dir(program), dir} {
			if err := os.Chtimes(name, lastUsed, lastUsed); err != nil {
				t.Fatal(err)
			}
		}
	}
	addEntry("bin/now", 0)
	addEntry("bin/yesterday", 24*time.Hour)
	addEntry("overlay/last-week", 7*24*time.Hour)
	addEntry("bin/last-month", 30*24*time.Hour)
	remaining := func() (names []string) {
		t.Helper()
		all, err := fs.Glob(os.DirFS(cache), "*/*")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range all {
			names = append(names, filepath.Base(name))
		}
		return names
	}
	endBuild, err := lock(cache, syscall.LOCK_SH)
	if err != nil {
		t.Fatal(err)
	}
	sweep(cache)
	if got := remaining(); len(got) != 4 {
		t.Errorf("sweep() during a build left %v, want all 4 directories", got)
	}
	endBuild()
	sweep(cache)
	if got, want := remaining(), []string{"now", "yesterday", "last-week"}; !slices.Equal(got, want) {
		t.Errorf("sweep() left %v, want %v", got, want)
	}
}

func TestClean(t *testing.T) {
	home := bracketDir(t)
	t.Setenv("XDG_CACHE_HOME", home)
	cache := filepath.Join(home, "tribune")
	bin := filepath.Join(cache, "bin", "key")
	endBuild, err := lockBuildDirs(t.Context(), nil, cache, bin)
	if err != nil {
		t.Fatal(err)
	}
	output := filepath.Join(bin, "program")
	if err := os.WriteFile(output, make([]byte, 1<<20), 0o755); err != nil {
		t.Fatal(err)
	}
	if _, _, err := storeBinary(bin, output); err != nil {
		t.Fatal(err)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := Clean(canceled, io.Discard); !errors.Is(err, context.Canceled) {
		t.Errorf("Clean() during a build = %v, want it to wait until it is canceled", err)
	}
	endBuild()
	var out strings.Builder
	want := "removed 1 MiB from " + cache + "\n"
	if err := Clean(t.Context(), &out); err != nil || out.String() != want {
		t.Errorf("Clean() = %v and printed %q, want %q", err, &out, want)
	}
	if left := glob(cache, "*"); len(left) > 0 {
		t.Errorf("Clean() left %q, want nothing", left)
	}
}

func TestBuildsOfAModuleTakeTurns(t *testing.T) {
	home := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", home)
	cache := filepath.Join(home, "tribune")
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for _, pkg := range []string{"tribune/cmd/simctl", "tribune/sim/detrt/canary"} {
		o := Options{Package: pkg}
		tool, flags, err := configure(o)
		if err != nil {
			t.Fatal(err)
		}
		endOther, err := lockBuildDirs(t.Context(), nil, cache, tool.moduleLock(cache))
		if err != nil {
			t.Fatal(err)
		}
		_, err = tool.build(canceled, o, flags)
		endOther()
		if written := glob(cache, "overlay/*/*"); !errors.Is(err, context.Canceled) || len(written) > 0 {
			t.Errorf("build(%s) during another build = %v and wrote %d files, want it to wait until it is canceled",
				pkg, err, len(written))
		}
	}
}
