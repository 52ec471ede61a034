// Package hclfile parses HCL 1, and its JSON form, from untrusted input.
//
// It wraps github.com/hashicorp/hcl, which on its own recurses without a limit, panics on some
// literals, drops an assignment without a value, accepts truncated JSON, and reads everything after
// a comment as part of that comment if lines end in CR.
package hclfile

import (
	"errors"
	"fmt"

	"github.com/hashicorp/hcl"
	"github.com/hashicorp/hcl/hcl/ast"
	"github.com/hashicorp/hcl/hcl/parser"

	"tribune/internal/text"
)

// MaxDepth limits the nesting of blocks and lists. Each label of a block counts as a level.
const MaxDepth = 64

// Parse returns the syntax tree of src, which may have any encoding that [text.Decode] accepts and
// any line endings. Token.Value does not panic for the tokens of the tree. Errors begin with
// "line N: " if the line is known.
func Parse(src []byte) (*ast.File, error) {
	src, err := text.Decode(src)
	if err != nil {
		return nil, err
	}
	src = text.NormalizeNewlines(src)
	if err := checkTokens(src); err != nil {
		return nil, withLine(err)
	}
	file, err := hcl.ParseBytes(src)
	return file, withLine(err)
}

// Decode is like Parse, and also returns the values. Blocks that share a key become a
// []map[string]any. In both results a label is a nested block.
func Decode(src []byte) (map[string]any, *ast.File, error) {
	file, err := Parse(src)
	if err != nil {
		return nil, nil, err
	}
	ast.Walk(file, nestLabels)
	var values map[string]any
	if err := hcl.DecodeObject(&values, file); err != nil {
		return nil, nil, withLine(err)
	}
	return values, file, nil
}

// nestLabels rewrites `a "b" {}` as `a { b {} }`. The decoder scans all siblings of a labelled
// block, which takes quadratic time.
func nestLabels(n ast.Node) (ast.Node, bool) {
	if item, ok := n.(*ast.ObjectItem); ok && len(item.Keys) > 1 {
		inner := &ast.ObjectItem{Keys: item.Keys[1:], Val: item.Val}
		item.Keys = item.Keys[:1]
		item.Val = &ast.ObjectType{Lbrace: inner.Pos(), List: &ast.ObjectList{Items: []*ast.ObjectItem{inner}}}
	}
	return n, true
}

func withLine(err error) error {
	if posErr, ok := errors.AsType[*parser.PosError](err); ok && posErr.Pos.IsValid() {
		return fmt.Errorf("line %d: %w", posErr.Pos.Line, posErr.Err)
	}
	return err
}
