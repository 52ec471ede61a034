package overlay

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"sort"
	"strings"
)

// Roots locates the sources of a build.
type Roots struct {
	// GoVersion is the version for error messages: "go1.26.8".
	GoVersion string
	// GOROOT holds the standard library beneath src.
	GOROOT string
	// Module is the path of the module being built, Dir its root.
	Module, Dir string
	// Modfile is the go.mod of the build, with its go.sum beside it; "": the one in Dir.
	Modfile string
	// Cache is the directory of the module cache, whose files -overlay cannot replace. "": assume that all libraries
	// are in it.
	Cache string
	// Copies is the directory for the copies of patched libraries; "": the one given to Write. Builds
	// with the same patches of libraries can share it, and with it the compiled packages.
	Copies string
	// Library returns the directory of a package of another module, and the
	// path and the root directory of that module.
	Library func(pkg string) (dir, module, root string, err error)
}

// Result lists the files for the go command.
type Result struct {
	// Overlay is the file to give to go build as -overlay.
	Overlay string
	// Modfile is the file to give to go build as -modfile; empty if no library in the module cache is patched.
	Modfile string
}

// Write applies patches to the sources in roots. It writes the patched files and the overlay
// description into the directory dir, which it creates; copies of libraries go to roots.Copies if that is set.
// If a patch does not apply, it fails and writes nothing. Several processes may write the same patches into one
// directory, and build from it, at the same time.
func Write(dir string, roots Roots, patches []Patch) (Result, error) {
	w := writer{dir: dir, roots: roots, text: map[string]string{}, libraries: map[string]string{}}
	if err := w.applyAll(patches); err != nil {
		return Result{}, err
	}
	return w.write()
}

// Fit checks that the patches apply to the sources in roots. The error lists all that do not. It writes nothing.
func Fit(roots Roots, patches []Patch) error {
	w := writer{roots: roots, text: map[string]string{}, libraries: map[string]string{}}
	return w.applyAll(patches)
}

type writer struct {
	dir       string
	roots     Roots
	text      map[string]string // patched text by file
	libraries map[string]string // root directories of patched libraries in the module cache, by module
}

func (w *writer) copiesDir() string { return filepath.Join(cmp.Or(w.roots.Copies, w.dir), "modules") }

// locate returns the path of a patch's file. If the file is in the module cache, it adds its module to w.libraries.
func (w *writer) locate(p Patch) (string, error) {
	pkg, file := path.Split(p.File)
	pkg = strings.TrimSuffix(pkg, "/")
	if pkg == w.roots.Module {
		return filepath.Join(w.roots.Dir, file), nil
	}
	if sub, ok := strings.CutPrefix(pkg, w.roots.Module+"/"); ok {
		return filepath.Join(w.roots.Dir, filepath.FromSlash(sub), file), nil
	}
	if w.isStandard(pkg) {
		return filepath.Join(w.roots.GOROOT, "src", filepath.FromSlash(pkg), file), nil
	}
	if w.roots.Library == nil {
		return "", w.patchError(p, "libraries cannot be patched in this build")
	}
	dir, module, root, err := w.roots.Library(pkg)
	if err != nil {
		return "", w.patchError(p, err.Error())
	}
	if w.roots.Cache == "" || strings.HasPrefix(root, w.roots.Cache+string(filepath.Separator)) {
		w.libraries[module] = root
	}
	return filepath.Join(dir, file), nil
}

// isStandard reports whether pkg is in the standard library: its first path element is a directory of GOROOT/src.
func (w *writer) isStandard(pkg string) bool {
	first, _, _ := strings.Cut(pkg, "/")
	_, err := os.Stat(filepath.Join(w.roots.GOROOT, "src", first))
	return err == nil && !strings.Contains(first, ".")
}

func (w *writer) patchError(p Patch, what string) error {
	return fmt.Errorf("patch %q of %s does not apply with %s: %s", p.Name, p.File, w.roots.GoVersion, what)
}

// applyAll applies as many patches as it can. The error lists the others.
func (w *writer) applyAll(patches []Patch) error {
	var errs []error
	for _, p := range patches {
		if err := w.apply(p); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (w *writer) apply(p Patch) error {
	if p.Name == "" || p.Why == "" || p.File == "" {
		return fmt.Errorf("patch %q of %q: a patch needs a name, a file and a reason", p.Name, p.File)
	}
	file, err := w.locate(p)
	if err != nil {
		return err
	}
	text, known := w.text[file]
	if !known {
		b, err := os.ReadFile(file)
		switch {
		case p.Old == "" && os.IsNotExist(err):
			w.text[file] = p.New
			return nil
		case err != nil:
			return w.patchError(p, err.Error())
		}
		text = string(b)
	}
	if p.Old == "" {
		return w.patchError(p, "the file to be added exists")
	}
	if n, want := strings.Count(text, p.Old), max(p.Times, 1); n != want {
		return w.patchError(p, fmt.Sprintf("occurrences of the text to be replaced: %d, want %d: %q",
			n, want, firstNonBlankLine(p.Old)))
	}
	w.text[file] = strings.ReplaceAll(text, p.Old, p.New)
	return nil
}

func firstNonBlankLine(s string) string {
	for line := range strings.Lines(s) {
		if strings.TrimSpace(line) != "" {
			return strings.TrimSpace(line)
		}
	}
	return s
}

func (w *writer) write() (Result, error) {
	copies := map[string]string{} // module root -> its copy
	for module, root := range w.libraries {
		to := filepath.Join(w.copiesDir(), filepath.FromSlash(module))
		if err := w.copyModule(to, root); err != nil {
			return Result{}, fmt.Errorf("copying module %s: %w", module, err)
		}
		// A replacement needs a go.mod, which very old modules lack.
		if _, err := os.Stat(filepath.Join(to, "go.mod")); os.IsNotExist(err) {
			if err := writeFile(filepath.Join(to, "go.mod"), "module "+module+"\n"); err != nil {
				return Result{}, err
			}
		}
		copies[root] = to
	}
	replace := map[string]string{}
	for file, text := range w.text {
		out := filepath.Join(w.dir, "files", strings.ReplaceAll(strings.TrimPrefix(filepath.ToSlash(file), "/"), "/", "_"))
		for root, to := range copies {
			if rel, err := filepath.Rel(root, file); err == nil && !strings.HasPrefix(rel, "..") {
				out = filepath.Join(to, rel)
			}
		}
		if strings.HasPrefix(file, filepath.Join(w.roots.GOROOT, "src")+string(filepath.Separator)) {
			// The build cache ignores where GOROOT is, but the compiler records the full path of an overlaid file. Without
			// this line, a program could get some files of the standard library under the path of an earlier GOROOT.
			text += fmt.Sprintf("\n// Overlay of %q.\n", file)
		}
		if err := writeFile(out, text); err != nil {
			return Result{}, err
		}
		if !strings.HasPrefix(out, w.copiesDir()+string(filepath.Separator)) {
			replace[file] = out
		}
	}
	description, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "\t")
	if err != nil {
		return Result{}, err
	}
	r := Result{Overlay: filepath.Join(w.dir, "overlay.json")}
	if err := writeFile(r.Overlay, string(description)); err != nil {
		return Result{}, err
	}
	if len(copies) > 0 {
		r.Modfile = filepath.Join(w.dir, "go.mod")
		err = w.writeModfile(r.Modfile)
	}
	return r, err
}

// writeModfile writes a copy of the module's go.mod that replaces each copied library, and its go.sum
// beside it, as the go tool expects.
func (w *writer) writeModfile(file string) error {
	original := cmp.Or(w.roots.Modfile, filepath.Join(w.roots.Dir, "go.mod"))
	mod, err := os.ReadFile(original)
	if err != nil {
		return err
	}
	sum, err := os.ReadFile(strings.TrimSuffix(original, ".mod") + ".sum")
	if err != nil {
		return err
	}
	text := string(mod)
	for _, module := range sortedKeys(w.libraries) {
		// Remove any existing replace directive: the copy was made from its target, and duplicates are an error.
		directive := regexp.MustCompile(`(?m)^[ \t]*(replace[ \t]+)?"?` + regexp.QuoteMeta(module) +
			`"?([ \t]+v\S+)?[ \t]+=>.*$`)
		text = directive.ReplaceAllString(text, "")
		text += fmt.Sprintf("\nreplace %s => %q\n", module, filepath.Join(w.copiesDir(), filepath.FromSlash(module)))
	}
	if err := writeFile(file, text); err != nil {
		return err
	}
	return writeFile(strings.TrimSuffix(file, ".mod")+".sum", string(sum))
}

func sortedKeys(m map[string]string) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}

// copyModule copies the regular files of a module, except *_test.go. It also skips patched files, since a concurrent
// build that reads the copy must never see a file without its patch.
func (w *writer) copyModule(to, from string) error {
	return filepath.WalkDir(from, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, name)
		if err != nil {
			return err
		}
		if d.IsDir() {
			return os.MkdirAll(filepath.Join(to, rel), 0o755)
		}
		if strings.HasSuffix(name, "_test.go") || !d.Type().IsRegular() {
			return nil
		}
		if _, patched := w.text[name]; patched {
			return nil
		}
		b, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		return writeFile(filepath.Join(to, rel), string(b))
	})
}

// writeFile writes a file atomically, for concurrent readers, and leaves it unchanged if it already
// has the text.
func writeFile(name, text string) error {
	if old, err := os.ReadFile(name); err == nil && string(old) == text {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	temp, err := os.CreateTemp(filepath.Dir(name), ".writing-*")
	if err != nil {
		return err
	}
	_, err = temp.WriteString(text)
	if cerr := temp.Close(); err == nil {
		err = cerr
	}
	if err == nil {
		err = os.Rename(temp.Name(), name)
	}
	if err != nil {
		_ = os.Remove(temp.Name())
	}
	return err
}
