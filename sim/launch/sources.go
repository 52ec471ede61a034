package launch

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"tribune/sim/detrt/packages"
)

// module is a module on disk.
type module struct {
	path string // its module path
	dir  string // its root
}

// moduleOf returns the module in which to build pkg. That is the module of dir ("": the working directory), unless pkg
// belongs to Tribune and dir does not: then it is the source tree this program was built from.
func moduleOf(pkg, dir string) (module, error) {
	wd, err := filepath.Abs(dir)
	if err != nil {
		return module{}, err
	}
	enclosing, err := enclosingModule(wd)
	if enclosing.path == packages.Module || !strings.HasPrefix(pkg, packages.Module+"/") {
		return enclosing, err
	}
	m, err := tribuneSources()
	if err != nil {
		return module{}, fmt.Errorf("build %s: %w; run this command in a clone of Tribune", pkg, err)
	}
	return m, nil
}

// enclosingModule returns the module that contains a directory, like the go command.
func enclosingModule(dir string) (module, error) {
	for root := dir; ; root = filepath.Dir(root) {
		text, err := os.ReadFile(filepath.Join(root, "go.mod"))
		switch {
		case err == nil:
			return module{path: modulePath(string(text)), dir: root}, nil
		case !errors.Is(err, os.ErrNotExist):
			return module{}, err
		case root == filepath.Dir(root):
			return module{}, fmt.Errorf("%s is in no Go module", dir)
		}
	}
}

// modulePath returns the module path in a go.mod file.
func modulePath(text string) string {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "//")
		if words := strings.Fields(line); len(words) == 2 && words[0] == "module" {
			return strings.Trim(words[1], "\"`")
		}
	}
	return ""
}

// ImportPath returns the import path of the package in a directory of a module.
func ImportPath(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	m, err := enclosingModule(dir)
	if err != nil {
		return "", err
	}
	rel, err := filepath.Rel(m.dir, dir)
	return path.Join(m.path, filepath.ToSlash(rel)), err
}

// Sources returns the directory with the sources of Tribune from which this program was built.
func Sources() (string, error) {
	m, err := tribuneSources()
	return m.dir, err
}

var errTrimmed = errors.New("this program was built with -trimpath and does not know where its sources are")

// tribuneSources returns the Tribune module from which this program was built: a clone, or a directory of the
// module cache. The compiler records its location unless -trimpath is set.
func tribuneSources() (module, error) {
	_, file, _, _ := runtime.Caller(0)
	dir := filepath.Dir(filepath.Dir(filepath.Dir(file)))
	if !filepath.IsAbs(dir) {
		return module{}, errTrimmed
	}
	m, err := enclosingModule(dir)
	if m.path != packages.Module || err != nil {
		return module{}, fmt.Errorf("the sources of this program are no longer in %s", dir)
	}
	return m, nil
}
