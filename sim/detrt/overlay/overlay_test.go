package overlay

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// sources creates a standard library, a main module and a library module. It also returns an output directory.
func sources(t *testing.T) (Roots, string) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go/src/runtime/proc.go": "package runtime\n\nfunc a() {}\n\nfunc b() {}\n",
		"main/go.mod":            "module mine\n\nrequire example.com/lib v1.0.0\n",
		"main/go.sum":            "example.com/lib v1.0.0 h1:x\n",
		"main/kv/kv.go":          "package kv\n\nconst x = 1\n",
		"lib@v1/raft.go":         "package lib\n\nconst y = 1\n",
		"lib@v1/sub/sub.go":      "package sub\n",
		"lib@v1/sub/sub_test.go": "package sub\n",
	} {
		if err := writeFile(filepath.Join(dir, name), text); err != nil {
			t.Fatal(err)
		}
	}
	lib := filepath.Join(dir, "lib@v1")
	return Roots{
		GoVersion: "go1.99", GOROOT: filepath.Join(dir, "go"), Module: "mine", Dir: filepath.Join(dir, "main"),
		Library: func(pkg string) (string, string, string, error) {
			sub, ok := strings.CutPrefix(pkg, "example.com/lib")
			if !ok {
				return "", "", "", fmt.Errorf("no package %s", pkg)
			}
			return filepath.Join(lib, sub), "example.com/lib", lib, nil
		},
	}, filepath.Join(dir, "out")
}

// readOverlay returns the new text of each file in the overlay, by the file's original path.
func readOverlay(t *testing.T, r Result) map[string]string {
	t.Helper()
	b, err := os.ReadFile(r.Overlay)
	if err != nil {
		t.Fatal(err)
	}
	var d struct{ Replace map[string]string }
	if err := json.Unmarshal(b, &d); err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for from, to := range d.Replace {
		b, err := os.ReadFile(to)
		if err != nil {
			t.Fatal(err)
		}
		texts[from] = string(b)
	}
	return texts
}

func TestPatchStandardLibraryAndModule(t *testing.T) {
	roots, out := sources(t)
	r, err := Write(out, roots, []Patch{
		{"one", "because", "runtime/proc.go", "func a() {}\n", "func a() { c() }\n", 0},
		{"two", "because", "runtime/proc.go", "func b() {}\n", "func b() { c() }\n", 0},
		{"add", "because", "runtime/new.go", "", "package runtime\n\nfunc c() {}\n", 0},
		{"all", "because", "runtime/proc.go", "c()", "d()", 2},
		{"main", "because", "mine/kv/kv.go", "x = 1", "x = 2", 0},
	})
	if err != nil {
		t.Fatal(err)
	}
	got := readOverlay(t, r)
	for name, want := range map[string]string{
		"go/src/runtime/proc.go": "package runtime\n\nfunc a() { d() }\n\nfunc b() { d() }\n",
		"go/src/runtime/new.go":  "package runtime\n\nfunc c() {}\n",
		"main/kv/kv.go":          "package kv\n\nconst x = 2\n",
	} {
		file := filepath.Join(filepath.Dir(out), name)
		if strings.HasPrefix(name, "go/") { // the build cache must tell it from the same file of another GOROOT
			want += fmt.Sprintf("\n// Overlay of %q.\n", file)
		}
		if text := got[file]; text != want {
			t.Errorf("Write() replaced %s with %q, want %q", name, text, want)
		}
	}
	if len(got) != 3 || r.Modfile != "" {
		t.Errorf("Write() replaced %d files with the modfile %q, want 3 and none", len(got), r.Modfile)
	}
}

func TestPatchLibrary(t *testing.T) {
	roots, out := sources(t)
	r, err := Write(out, roots, []Patch{{"lib", "because", "example.com/lib/raft.go", "y = 1", "y = 2", 0}})
	if err != nil {
		t.Fatal(err)
	}
	copied := filepath.Join(out, "modules", "example.com", "lib")
	for name, want := range map[string]string{
		r.Modfile:                              fmt.Sprintf("replace example.com/lib => %q\n", copied),
		filepath.Join(out, "go.sum"):           "example.com/lib v1.0.0",
		filepath.Join(copied, "raft.go"):       "y = 2",
		filepath.Join(copied, "sub", "sub.go"): "package sub",
		filepath.Join(copied, "go.mod"):        "module example.com/lib",
	} {
		if b, err := os.ReadFile(name); err != nil || !strings.Contains(string(b), want) {
			t.Errorf("after Write(), %s = %q, %v; want %q in it", name, b, err, want)
		}
	}
	if got := readOverlay(t, r); len(got) != 0 {
		t.Errorf("Write() put %v in the overlay, want no files of a library", got)
	}
	if _, err := os.Stat(filepath.Join(copied, "sub", "sub_test.go")); err == nil {
		t.Error("Write() copied sub_test.go, want no test files")
	}
}

// TestPatchLibraryReplacedByRelease checks that the patched copy supersedes the library's replace directives.
func TestPatchLibraryReplacedByRelease(t *testing.T) {
	roots, out := sources(t)
	roots.Modfile = filepath.Join(t.TempDir(), "other.mod")
	const kept = "example.com/lib/v2 => example.com/lib/v2 v2.0.0"
	text := "module mine\nreplace example.com/lib => example.com/lib v1.0.0\n" +
		"replace (\n\texample.com/lib v1.1.0 => example.com/lib v1.0.0\n\t" + kept + "\n)\n"
	for _, name := range []string{roots.Modfile, strings.TrimSuffix(roots.Modfile, ".mod") + ".sum"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r, err := Write(out, roots, []Patch{{"lib", "because", "example.com/lib/raft.go", "y = 1", "y = 2", 0}})
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(r.Modfile)
	if got := string(b); err != nil || strings.Contains(got, "v1.0.0") || !strings.Contains(got, kept) {
		t.Errorf("Write() wrote the go.mod %q, %v; want only the replacements of example.com/lib removed", got, err)
	}
}

// TestPatchReplacedLibrary patches a library outside the module cache, as when go.mod replaces it by a directory.
func TestPatchReplacedLibrary(t *testing.T) {
	roots, out := sources(t)
	roots.Cache = filepath.Join(filepath.Dir(out), "cache")
	r, err := Write(out, roots, []Patch{{"lib", "because", "example.com/lib/raft.go", "y = 1", "y = 2", 0}})
	if err != nil {
		t.Fatal(err)
	}
	text := readOverlay(t, r)[filepath.Join(filepath.Dir(out), "lib@v1", "raft.go")]
	if !strings.Contains(text, "y = 2") || r.Modfile != "" {
		t.Errorf("Write(): patched file = %q, modfile %q; want y = 2 and no modfile", text, r.Modfile)
	}
}

func TestWriteRejectsPatchThatDoesNotApply(t *testing.T) {
	for _, c := range []struct {
		patch Patch
		want  string
	}{
		{
			Patch{"p", "because", "runtime/proc.go", "func z() {}", "x", 0},
			`patch "p" of runtime/proc.go does not apply with go1.99: ` +
				`occurrences of the text to be replaced: 0, want 1: "func z() {}"`,
		},
		{
			Patch{"p", "because", "runtime/proc.go", "func ", "x", 0},
			`patch "p" of runtime/proc.go does not apply with go1.99: ` +
				`occurrences of the text to be replaced: 2, want 1: "func"`,
		},
		{Patch{"p", "because", "runtime/proc.go", "func ", "x", 3}, "occurrences of the text to be replaced: 2, want 3"},
		{Patch{"p", "because", "runtime/proc.go", "", "x", 0}, "the file to be added exists"},
		{
			Patch{"p", "because", "runtime/none.go", "x", "y", 0},
			`patch "p" of runtime/none.go does not apply with go1.99: open `,
		},
		{Patch{"p", "because", "example.org/other/x.go", "x", "y", 0}, "no package example.org/other"},
		{Patch{"p", "", "runtime/proc.go", "func a", "y", 0}, "needs a name, a file and a reason"},
	} {
		roots, out := sources(t)
		r, err := Write(out, roots, []Patch{c.patch})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("Write(%+v) = %v, want an error containing %q", c.patch, err, c.want)
		}
		if _, err := os.Stat(filepath.Join(out, "overlay.json")); err == nil || r != (Result{}) {
			t.Errorf("Write(%+v) = %+v, want a zero Result and no overlay.json", c.patch, r)
		}
	}
}

// Another process may build from the directory at the same time.
func TestWriteSkipsUnchangedFiles(t *testing.T) {
	roots, out := sources(t)
	patches := []Patch{
		{"main", "because", "mine/kv/kv.go", "x = 1", "x = 2", 0},
		{"lib", "because", "example.com/lib/raft.go", "y = 1", "y = 2", 0},
	}
	first, err := Write(out, roots, patches)
	if err != nil {
		t.Fatal(err)
	}
	past := time.Now().Add(-time.Hour)
	forEachFile := func(f func(name string) error) (files int) {
		t.Helper()
		err := filepath.WalkDir(out, func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				files++
				err = f(name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return files
	}
	written := forEachFile(func(name string) error { return os.Chtimes(name, past, past) })
	second, err := Write(out, roots, patches)
	if err != nil {
		t.Fatal(err)
	}
	found := forEachFile(func(name string) error {
		info, err := os.Stat(name)
		if err == nil && time.Since(info.ModTime()) < time.Minute {
			t.Errorf("second Write() rewrote %s, want it untouched", name)
		}
		return err
	})
	if first != second || written != found || written < 6 {
		t.Errorf("second Write() = %+v with %d files, want %+v with %d (at least 6)", second, found, first, written)
	}
}
