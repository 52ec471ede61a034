package mutate

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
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
	args := []string{"list", "-deps", "-export", "-json=ImportPath,Dir,Export,GoFiles,DepOnly"}
	cmd := exec.CommandContext(ctx, "go", append(args, packages...)...)
	cmd.Dir = dir
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, nil, fmt.Errorf("go list: %w\n%s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	var wanted []listedPackage
	exports := map[string]string{}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			return nil, nil, fmt.Errorf("go list: %w", err)
		}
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
