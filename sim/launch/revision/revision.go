// Package revision reads an earlier revision of a Go module, so that it can be linked beside the current one.
//
// The revision's packages get other import paths within the current module. They exist only in the build's overlay,
// and are compiled with the current module's libraries, since a binary has one version of each.
package revision

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

// A Source holds the files of a revision.
type Source struct {
	fs.FS
	// Name is the name by which it was opened.
	Name string
	// Root is the import path of its top directory, from its go.mod; "" if it has none.
	Root string
}

// Open returns a revision of the module in moduleDir. name is a directory with a copy of the module or, if there is no
// such directory, a commit or tag of the git repository that contains moduleDir.
func Open(name, moduleDir string) (Source, error) {
	s := Source{FS: os.DirFS(name), Name: name}
	if info, err := os.Stat(name); err != nil || !info.IsDir() {
		if s.FS, err = archive(name, moduleDir); err != nil {
			return Source{}, fmt.Errorf("revision %q: %w", name, err)
		}
	}
	text, err := fs.ReadFile(s, "go.mod")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Source{}, fmt.Errorf("revision %q: %w", name, err)
	}
	if match := regexp.MustCompile("(?m)^\\s*module\\s+[\"`]?([^\\s\"`]+)").FindSubmatch(text); match != nil {
		s.Root = string(match[1])
	}
	return s, nil
}

// archive returns the files that a commit has in dir.
func archive(name, dir string) (fs.FS, error) {
	if _, err := git(dir, "rev-parse", "--git-dir"); err != nil {
		return nil, fmt.Errorf("the history of %s cannot be read; use a git clone, or name a directory with that revision: %w",
			dir, err)
	}
	commit, err := git(dir, "rev-parse", "--verify", "--end-of-options", name+"^{commit}")
	if err != nil {
		return nil, fmt.Errorf("there is no such directory, and no such commit or tag in the repository of %s; "+
			"if that is a shallow clone, run git fetch --unshallow --tags", dir)
	}
	b, err := git(dir, "archive", "--format=zip", "-0", string(bytes.TrimSpace(commit)))
	if err != nil {
		return nil, err
	}
	return zip.NewReader(bytes.NewReader(b), int64(len(b)))
}

// git runs git in dir and returns its output.
func git(dir string, args ...string) ([]byte, error) {
	cmd := exec.Command("git", args...)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
	}
	return out, nil
}
