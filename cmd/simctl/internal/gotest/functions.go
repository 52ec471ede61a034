package gotest

import (
	"context"
	"fmt"
	"go/ast"
	goparser "go/parser"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"

	"tribune/sim/detrt"
)

// sources maps the directories in a binary's file names to their packages.
type sources map[string]source

type source struct{ importPath, dir string }

// listSources returns the packages of the test binaries. With -trimpath their files are named by import path.
func listSources(ctx context.Context, o Options) (sources, error) {
	list := []string{"list", "-json=false", "-e", "-deps", "-test", "-f={{.ImportPath}}\t{{.Dir}}"}
	out, err := goCommand(ctx, slices.Concat(list, o.listFlags(), o.Packages)...)
	all := sources{}
	for line := range strings.Lines(string(out)) {
		variant, dir, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		importPath, _, _ := strings.Cut(variant, " ")
		if known, ok := all[dir]; ok && len(known.importPath) < len(importPath) {
			continue // generated for a test, with a suffix
		}
		all[dir] = source{importPath, dir}
		all[importPath] = all[dir]
	}
	return all, err
}

var moduleVersion = regexp.MustCompile(`@[^/]*`)

// functionAt returns the qualified name of the declaration around a site, or "". It reads the source, because the
// compiler's name for a function literal changes with inlining, and with the literals before it.
func (s sources) functionAt(site detrt.Site) string {
	dir := path.Dir(site.File)
	if !path.IsAbs(dir) {
		dir = moduleVersion.ReplaceAllString(dir, "")
	}
	p, ok := s[dir]
	if !ok {
		return ""
	}
	files := token.NewFileSet()
	file, err := goparser.ParseFile(files, path.Join(p.dir, path.Base(site.File)), nil, goparser.SkipObjectResolution)
	if err != nil {
		return ""
	}
	for node := range ast.Preorder(file) {
		if site.Line < files.Position(node.Pos()).Line || site.Line > files.Position(node.End()).Line {
			continue
		}
		switch d := node.(type) {
		case *ast.ValueSpec:
			return p.importPath + "." + d.Names[0].Name
		case *ast.FuncDecl:
			if d.Recv.NumFields() == 0 {
				return p.importPath + "." + d.Name.Name
			}
			receiver, _, _ := strings.Cut(types.ExprString(d.Recv.List[0].Type), "[")
			return fmt.Sprintf("%s.%s.%s", p.importPath, strings.Trim(receiver, "(*)"), d.Name.Name)
		}
	}
	return ""
}
