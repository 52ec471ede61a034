package mutate

import (
	"context"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tribune/cmd/simctl/internal/golist"
)

// listedPackage is a package in the output of go list.
type listedPackage struct {
	ImportPath, Dir string
	Export          string // the file with its export data
	GoFiles         []string
	DepOnly         bool
}

// Load returns all mutants of the packages, by package, file and position; a mutant precedes those within its code.
// The packages must have different names. Load runs the go command in dir, which compiles them to get their types.
func Load(ctx context.Context, dir string, packages ...string) ([]Mutant, error) {
	fset := token.NewFileSet()
	wanted, imports, err := list(ctx, fset, dir, packages)
	if err != nil {
		return nil, err
	}
	var all []Mutant
	for _, p := range wanted {
		mutants, err := mutantsOf(fset, imports, p)
		if err != nil {
			return nil, fmt.Errorf("load %s: %w", p.ImportPath, err)
		}
		all = append(all, mutants...)
	}
	seen := make(map[string]bool, len(all))
	for _, m := range all {
		if seen[m.Name] {
			return nil, fmt.Errorf("%s:%d: a second mutant has the name %s", m.File, m.Line, m.Name)
		}
		seen[m.Name] = true
	}
	return all, nil
}

// list returns the packages sorted by path, and an importer of them and their dependencies.
func list(ctx context.Context, fset *token.FileSet, dir string,
	packages []string) ([]listedPackage, types.Importer, error) {
	args := []string{"-deps", "-export", "-json=ImportPath,Dir,Export,GoFiles,DepOnly"}
	listed, err := golist.Packages[listedPackage](ctx, dir, append(args, packages...)...)
	if err != nil {
		return nil, nil, err
	}
	var wanted []listedPackage
	exports := map[string]string{}
	for _, p := range listed {
		exports[p.ImportPath] = p.Export
		if !p.DepOnly {
			wanted = append(wanted, p)
		}
	}
	slices.SortFunc(wanted, func(a, b listedPackage) int { return strings.Compare(a.ImportPath, b.ImportPath) })
	lookup := func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) }
	return wanted, importer.ForCompiler(fset, "gc", lookup), nil
}

func mutantsOf(fset *token.FileSet, imports types.Importer, p listedPackage) ([]Mutant, error) {
	var files []*ast.File
	var texts []string
	for _, name := range p.GoFiles {
		text, err := os.ReadFile(filepath.Join(p.Dir, name))
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files, texts = append(files, file), append(texts, string(text))
	}
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}}
	if _, err := (&types.Config{Importer: imports}).Check(p.ImportPath, fset, files, info); err != nil {
		return nil, err
	}
	f := finder{fset: fset, info: info}
	for i, file := range files {
		if p.GoFiles[i] != metricsFile {
			f.walk(file, p.ImportPath+"/"+p.GoFiles[i], texts[i])
		}
	}
	return f.namedMutants(), nil
}
