package archtest

import (
	"go/ast"
	"path"
	"strings"
	"testing"
)

// TestDeprecatedNamesAreSetApart checks that the other files of a package show only its current API. Struct fields
// cannot be declared apart from their type, and are exempt.
func TestDeprecatedNamesAreSetApart(t *testing.T) {
	fset, packages := parseModule(t)
	for _, files := range packages {
		for _, f := range files {
			if path.Base(fset.Position(f.Pos()).Filename) == "deprecated.go" {
				continue
			}
			for _, doc := range topLevelComments(f) {
				if strings.Contains(doc.Text(), "Deprecated: ") {
					t.Errorf("%v: found a deprecated declaration, want it in deprecated.go", fset.Position(doc.Pos()))
				}
			}
		}
	}
}

// topLevelComments returns the comments of a file's top-level declarations. Some are nil.
func topLevelComments(f *ast.File) []*ast.CommentGroup {
	var all []*ast.CommentGroup
	for _, decl := range f.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			all = append(all, decl.Doc)
		case *ast.GenDecl:
			all = append(all, decl.Doc)
			for _, spec := range decl.Specs {
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					all = append(all, spec.Doc, spec.Comment)
				case *ast.ValueSpec:
					all = append(all, spec.Doc, spec.Comment)
				}
			}
		}
	}
	return all
}
