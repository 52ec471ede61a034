package mutate

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"strings"

	"tribune/sim/detrt/overlay"
)

// Combine is like [Schemata] for written mutants, each given as its patches; read returns the text of a file that
// they name. A function that a mutant changes begins by calling the changed copy if that mutant is selected. A mutant
// is reached when the first statement that it changes is.
//
// A mutant may change the bodies of functions, and add imports and declarations. Combine leaves out those that do
// anything else, such as changing a type, and returns their numbers.
func Combine(mutants [][]overlay.Patch, read func(file string) (string, error)) (all []overlay.Patch, leftOut []int,
	err error) {
	files := map[string]*parsedFile{}
	edits := map[string][]edit{}
	for n, patches := range mutants {
		own, fits := map[string][]edit{}, true
		for name, patches := range byFile(patches) {
			if patches[0].Old == "" { // a new file
				fits = false
				break
			}
			if files[name] == nil {
				if files[name], err = readFile(name, read); err != nil {
					return nil, nil, err
				}
			}
			mutated, err := files[name].patched(patches)
			if err != nil {
				return nil, nil, err
			}
			var ok bool
			own[name], ok = files[name].switchTo(mutated, n)
			fits = fits && ok
		}
		if !fits {
			leftOut = append(leftOut, n)
			continue
		}
		for name, list := range own {
			for _, e := range list {
				if !slices.Contains(edits[name], e) { // several mutants may add the same import
					edits[name] = append(edits[name], e)
				}
			}
		}
	}
	all = []overlay.Patch{switchPatch(len(mutants), -1)}
	for _, name := range slices.Sorted(maps.Keys(edits)) {
		f := files[name]
		use := insertion(len(f.text), "\nvar _ = "+switchName+".Reach\n") // for a file that only gains declarations
		all = append(all, overlay.Patch{
			Name: "mutants of " + name, Why: "written mutants", File: name,
			Old: f.text, New: apply(f.text, slices.Concat([]edit{importSwitch(f.importOffset()), use}, edits[name])),
		})
	}
	return all, leftOut, nil
}

func byFile(patches []overlay.Patch) map[string][]overlay.Patch {
	files := map[string][]overlay.Patch{}
	for _, p := range patches {
		files[p.File] = append(files[p.File], p)
	}
	return files
}

// A parsedFile is a Go file with its syntax.
type parsedFile struct {
	name, text string
	syntax     *ast.File
}

func readFile(name string, read func(string) (string, error)) (*parsedFile, error) {
	text, err := read(name)
	if err != nil {
		return nil, err
	}
	return parseFile(name, text)
}

func parseFile(name, text string) (*parsedFile, error) {
	syntax, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	return &parsedFile{name, text, syntax}, err
}

func (f *parsedFile) offset(p token.Pos) int   { return int(p - f.syntax.FileStart) }
func (f *parsedFile) textOf(n ast.Node) string { return f.text[f.offset(n.Pos()):f.offset(n.End())] }
func (f *parsedFile) importOffset() int        { return f.offset(f.syntax.Name.End()) }

// patched returns the file with a mutant's patches.
func (f *parsedFile) patched(patches []overlay.Patch) (*parsedFile, error) {
	text := f.text
	for _, p := range patches {
		if strings.Count(text, p.Old) != max(p.Times, 1) {
			return nil, fmt.Errorf("patch %q does not apply to %s", p.Name, p.File)
		}
		text = strings.ReplaceAll(text, p.Old, p.New)
	}
	mutated, err := parseFile(f.name, text)
	if err != nil {
		return nil, fmt.Errorf("patch %q: %w", patches[0].Name, err)
	}
	return mutated, nil
}

// declarations returns the declarations other than imports. The key is their text, without the body of a function.
func (f *parsedFile) declarations() map[string]ast.Decl {
	all := map[string]ast.Decl{}
	for _, d := range f.syntax.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			all[f.text[f.offset(d.Pos()):f.offset(d.Type.End())]] = d
		case *ast.GenDecl:
			if d.Tok != token.IMPORT {
				all[f.textOf(d)] = d
			}
		}
	}
	return all
}

// switchTo returns the edits after which f behaves like mutated if mutant n is selected, or false if there are none.
func (f *parsedFile) switchTo(mutated *parsedFile, n int) (edits []edit, ok bool) {
	before, after := f.declarations(), mutated.declarations()
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if after[key] == nil {
			return nil, false
		}
		original, isFunc := before[key].(*ast.FuncDecl)
		if !isFunc || f.textOf(original) == mutated.textOf(after[key]) {
			continue
		}
		changed := after[key].(*ast.FuncDecl)
		edits = append(edits,
			insertion(f.offset(original.Body.Lbrace)+1,
				fmt.Sprintf(" if %s.Selected(%d) { %s };", switchName, n, mutated.callOfCopy(changed))),
			insertion(f.firstChange(original, mutated, changed), fmt.Sprintf(" %s.Reach(%d);", switchName, n)))
	}
	for _, key := range slices.Sorted(maps.Keys(after)) {
		if before[key] == nil {
			edits = append(edits, insertion(len(f.text), "\n"+mutated.textOf(after[key])+"\n"))
		}
	}
	for _, spec := range mutated.syntax.Imports {
		text := mutated.textOf(spec)
		if !slices.ContainsFunc(f.syntax.Imports, func(s *ast.ImportSpec) bool { return f.textOf(s) == text }) {
			edits = append(edits, insertion(f.importOffset(), "; import "+text))
		}
	}
	return edits, true
}

// callOfCopy returns statements that run the body of fn and return its results. The body becomes a function literal
// with the same parameters: in a mere block, := would declare new variables instead of assigning to these.
func (f *parsedFile) callOfCopy(fn *ast.FuncDecl) string {
	fields := fn.Type.Params.List
	if fn.Recv != nil {
		fields = slices.Concat(fn.Recv.List, fields)
	}
	var params, args []string
	for _, field := range fields {
		for _, name := range field.Names {
			if name.Name == "_" {
				continue
			}
			arg := name.Name
			if _, variadic := field.Type.(*ast.Ellipsis); variadic {
				arg += "..."
			}
			params, args = append(params, name.Name+" "+f.textOf(field.Type)), append(args, arg)
		}
	}
	head := "func(" + strings.Join(params, ", ") + ") "
	tail := f.textOf(fn.Body) + "(" + strings.Join(args, ", ") + ")"
	if fn.Type.Results == nil {
		return head + tail + "; return"
	}
	return "return " + head + f.textOf(fn.Type.Results) + tail
}

// firstChange returns the offset of a statement of fn that runs before any code in which changed differs: the first
// affected statement of the innermost block that holds all differences.
func (f *parsedFile) firstChange(fn *ast.FuncDecl, mutated *parsedFile, changed *ast.FuncDecl) int {
	a, b := f.textOf(fn), mutated.textOf(changed)
	prefix, suffix := 0, 0 // lengths of the text that both have
	for prefix < min(len(a), len(b)) && a[prefix] == b[prefix] {
		prefix++
	}
	for prefix+suffix < min(len(a), len(b)) && a[len(a)-1-suffix] == b[len(b)-1-suffix] {
		suffix++
	}
	offset, others := f.offset(fn.Body.Lbrace)+1, blocksOf(changed)
	for _, x := range blocksOf(fn) {
		kept := slices.ContainsFunc(others, func(y block) bool { return y.before == x.before && y.after == x.after })
		if !kept || x.before > prefix || x.after > suffix {
			continue
		}
		for _, s := range x.statements {
			if offset = f.offset(s.Pos()); int(s.End()-fn.Pos()) >= prefix {
				break
			}
		}
	}
	return offset
}

// A block is a list of statements, with the lengths of the function's text before and after it.
type block struct {
	statements    []ast.Stmt
	before, after int
}

// blocksOf returns the blocks of a function, each before those within it.
func blocksOf(fn *ast.FuncDecl) []block {
	var all []block
	add := func(statements []ast.Stmt, from, to token.Pos) {
		all = append(all, block{statements, int(from - fn.Pos()), int(fn.End() - to)})
	}
	for n := range ast.Preorder(fn.Body) {
		switch n := n.(type) {
		case *ast.BlockStmt:
			if !slices.ContainsFunc(n.List, isClause) {
				add(n.List, n.Lbrace+1, n.Rbrace)
			}
		case *ast.CaseClause:
			add(n.Body, n.Colon+1, n.End())
		case *ast.CommClause:
			add(n.Body, n.Colon+1, n.End())
		}
	}
	return all
}

func isClause(s ast.Stmt) bool {
	switch s.(type) {
	case *ast.CaseClause, *ast.CommClause:
		return true
	}
	return false
}
