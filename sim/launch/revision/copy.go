package revision

import (
	"fmt"
	"go/build"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"tribune/sim/detrt"
	"tribune/sim/detrt/overlay"
)

// A Copy holds packages of a revision under new import paths.
type Copy struct {
	Patches  []overlay.Patch // each adds a file
	Packages []string        // the new import paths
	Imports  []string        // the other packages that they import
}

// Copy returns the package in dir, and the packages of the revision that it depends on, below the import path to.
// dir is relative to the top directory. The files are those that a simulated build with the given tags selects.
func (s Source) Copy(dir, to string, tags ...string) (Copy, error) {
	c := copier{source: s, to: to, context: s.context(tags), files: map[string]string{}, seen: map[string]bool{}}
	if !s.isDir(dir) {
		return Copy{}, fmt.Errorf("revision %q has no directory %s", s.Name, dir)
	}
	if err := c.addPackage(dir); err != nil {
		return Copy{}, fmt.Errorf("revision %q: %w", s.Name, err)
	}
	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		c.Patches = append(c.Patches, overlay.Patch{
			Name: "revision " + name, Why: "the file is from an earlier revision", File: path.Join(to, name),
			New: c.files[name],
		})
	}
	slices.Sort(c.Imports)
	c.Imports = slices.Compact(c.Imports)
	return c.Copy, nil
}

func (s Source) isDir(name string) bool {
	info, err := fs.Stat(s, name)
	return err == nil && info.IsDir()
}

// dirOf returns the directory of the package with an import path, if the package belongs to the revision.
func (s Source) dirOf(pkg string) (dir string, ok bool) {
	rest, ok := strings.CutPrefix(pkg+"/", s.Root+"/")
	dir = path.Clean(rest)
	return dir, ok && s.isDir(dir)
}

// context returns a build context that reads the revision.
func (s Source) context(tags []string) *build.Context {
	c := build.Default
	c.GOROOT, c.GOPATH = "", ""
	c.BuildTags = append([]string{detrt.Tag}, tags...)
	c.IsDir = s.isDir
	c.OpenFile = func(name string) (io.ReadCloser, error) { return s.Open(name) }
	c.ReadDir = func(dir string) ([]fs.FileInfo, error) {
		entries, err := fs.ReadDir(s, dir)
		infos := make([]fs.FileInfo, len(entries))
		for i := 0; i < len(entries) && err == nil; i++ {
			infos[i], err = entries[i].Info()
		}
		return infos, err
	}
	return &c
}

type copier struct {
	Copy
	source  Source
	to      string
	context *build.Context
	files   map[string]string // contents, by name in the source
	seen    map[string]bool   // directories of packages
}

func (c *copier) addPackage(dir string) error {
	if c.seen[dir] {
		return nil
	}
	c.seen[dir] = true
	p, err := c.context.ImportDir(dir, 0)
	if err != nil {
		return err
	}
	if len(p.CgoFiles)+len(p.SFiles) > 0 {
		return fmt.Errorf("the package in %s has C or assembly code, which cannot be linked twice", dir)
	}
	c.Packages = append(c.Packages, path.Join(c.to, dir))
	for _, pattern := range p.EmbedPatterns {
		if err := c.addEmbedded(path.Join(dir, strings.TrimPrefix(pattern, "all:"))); err != nil {
			return err
		}
	}
	for _, name := range p.GoFiles {
		if err := c.addGoFile(path.Join(dir, name)); err != nil {
			return err
		}
	}
	for _, pkg := range p.Imports {
		if dir, ok := c.source.dirOf(pkg); !ok {
			c.Imports = append(c.Imports, pkg)
		} else if err := c.addPackage(dir); err != nil {
			return err
		}
	}
	return nil
}

// addGoFile adds a file with its imports of the revision's packages rewritten.
func (c *copier) addGoFile(name string) error {
	b, err := fs.ReadFile(c.source, name)
	if err != nil {
		return err
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), name, b, parser.ImportsOnly)
	if err != nil {
		return err
	}
	text := string(b)
	for _, spec := range slices.Backward(parsed.Imports) {
		pkg, _ := strconv.Unquote(spec.Path.Value) // the parser has checked it
		if dir, ok := c.source.dirOf(pkg); ok {
			text = text[:spec.Path.Pos()-1] + strconv.Quote(path.Join(c.to, dir)) + text[spec.Path.End()-1:]
		}
	}
	c.files[name] = text
	return nil
}

// addEmbedded adds the files and directories that match a pattern of go:embed.
func (c *copier) addEmbedded(pattern string) error {
	roots, err := fs.Glob(c.source, pattern)
	for i := 0; i < len(roots) && err == nil; i++ {
		err = fs.WalkDir(c.source, roots[i], func(name string, d fs.DirEntry, err error) error {
			if _, added := c.files[name]; err != nil || d.IsDir() || added {
				return err
			}
			b, err := fs.ReadFile(c.source, name)
			c.files[name] = string(b)
			return err
		})
	}
	return err
}
