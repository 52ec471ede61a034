package archtest

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
	"testing"
)

// TestNoMutablePackageState guards against mutable package-level state, which all simulated agents of a process would
// share. The non-test code of the packages selected below must have no init functions, and must initialize its
// package-level variables in the declaration (or by go:embed) and never assign to them. Changes made through calls or
// pointers, or from other packages, are not detected.
func TestNoMutablePackageState(t *testing.T) {
	fset, packages := parseModule(t)
	for pkg, files := range packages {
		if !within(pkg, "impl", "internal/text", "sim", "netmodel", "linearizability", "scenarios") || within(pkg, testPrograms) {
			continue
		}
		globals := map[string]*ast.ValueSpec{}
		for _, f := range files {
			for _, decl := range f.Decls {
				if fn, ok := decl.(*ast.FuncDecl); ok && fn.Recv == nil && fn.Name.Name == "init" {
					t.Errorf("%v: found an init function, want none", fset.Position(fn.Pos()))
				}
				vars, ok := decl.(*ast.GenDecl)
				if !ok || vars.Tok != token.VAR {
					continue
				}
				for _, spec := range vars.Specs {
					v := spec.(*ast.ValueSpec)
					if v.Values == nil && !hasEmbedDirective(vars.Doc) && !hasEmbedDirective(v.Doc) {
						t.Errorf("%v: package-level variable %s has no initializer, want one", fset.Position(v.Pos()), v.Names[0])
					}
					for _, name := range v.Names {
						globals[name.Name] = v
					}
				}
			}
		}
		delete(globals, "_")
		for _, f := range files {
			for _, id := range assignedIdents(f) {
				// The parser resolves only the names that are declared in the same file.
				if v := globals[id.Name]; v != nil && (id.Obj == nil || id.Obj.Decl == v) {
					t.Errorf("%v: assignment to package-level variable %s, want it to stay constant", fset.Position(id.Pos()), id)
				}
			}
		}
	}
}

func hasEmbedDirective(doc *ast.CommentGroup) bool {
	return doc != nil && slices.ContainsFunc(doc.List, func(c *ast.Comment) bool {
		return strings.HasPrefix(c.Text, "//go:embed ")
	})
}

// assignedIdents returns the leftmost identifier of each assignment's target, such as a in a.b[c] = d.
func assignedIdents(f *ast.File) (ids []*ast.Ident) {
	add := func(targets ...ast.Expr) {
		for _, target := range targets {
			for n := range ast.Preorder(target) {
				if id, ok := n.(*ast.Ident); ok {
					ids = append(ids, id)
					break
				}
			}
		}
	}
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			add(n.Lhs...)
		case *ast.IncDecStmt:
			add(n.X)
		}
	}
	return ids
}
