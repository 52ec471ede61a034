package interleaving

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"strings"

	"tribune/sim/detrt"
)

// sources caches source files by their names.
type sources map[string]*sourceFile

type sourceFile struct {
	lines      []string
	operations map[operation]string // as the file writes them, such as "used.Load" or "<-done"
}

// operation is a call of a function or method with a name, or a "send" or "receive", in a line.
type operation struct {
	line int
	name string
}

// file returns a file, which is empty if it cannot be read, as after a build with -trimpath.
func (s sources) file(name string) *sourceFile {
	if f, ok := s[name]; ok {
		return f
	}
	f := &sourceFile{operations: map[operation]string{}}
	s[name] = f
	text, err := os.ReadFile(name)
	if err != nil {
		return f
	}
	f.lines = strings.Split(string(text), "\n")
	positions := token.NewFileSet()
	syntax, err := parser.ParseFile(positions, name, text, parser.SkipObjectResolution)
	if err != nil {
		return f
	}
	add := func(at token.Pos, name, text string) {
		key := operation{positions.Position(at).Line, name}
		if other, ok := f.operations[key]; ok && other != text {
			text = "" // ambiguous
		}
		f.operations[key] = text
	}
	for n := range ast.Preorder(syntax) {
		switch n := n.(type) {
		case *ast.SendStmt:
			add(n.Arrow, "send", types.ExprString(n.Chan)+" <-")
		case *ast.UnaryExpr:
			if n.Op == token.ARROW {
				add(n.OpPos, "receive", types.ExprString(n))
			}
		case *ast.CallExpr:
			if method, ok := n.Fun.(*ast.SelectorExpr); ok {
				add(n.Lparen, method.Sel.Name, types.ExprString(method))
			} else if types.ExprString(n.Fun) == "close" {
				add(n.Lparen, "close", types.ExprString(n))
			}
		}
	}
	return f
}

// line returns the text of a site's line, or "".
func (s sources) line(site detrt.Site) string {
	if lines := s.file(site.File).lines; 0 < site.Line && site.Line <= len(lines) {
		return strings.TrimSpace(lines[site.Line-1])
	}
	return ""
}

// statements has the statements that the compiler turns into calls.
var statements = map[string]string{
	"runtime.chansend1": "send", "runtime.selectnbsend": "send", "runtime.closechan": "close",
	"runtime.chanrecv1": "receive", "runtime.chanrecv2": "receive", "runtime.selectnbrecv": "receive",
	"runtime.selectgo": "select", "runtime.block": "select", "runtime.newproc": "go", "runtime.chanlen": "len",
	"runtime.gopanic": "panic", "runtime.sigpanic": "panic", "runtime.deferreturn": "a deferred call", "": "a call",
}

// name returns the operation at a site as the source has it, or else the name of the callee.
func (s sources) name(site detrt.Site) string {
	callee, ok := statements[site.Callee]
	if !ok {
		callee = strings.NewReplacer("(*", "", ")", "", "-fm", "").Replace(path.Base(withoutTypeArguments(site.Callee)))
		callee, _, _ = strings.Cut(callee, ".func")
	}
	if text := s.file(site.File).operations[operation{site.Line, callee[strings.LastIndex(callee, ".")+1:]}]; text != "" {
		return text
	}
	return callee
}

func withoutTypeArguments(function string) string {
	if before, _, generic := strings.Cut(function, "["); generic {
		return before + function[strings.LastIndex(function, "]")+1:]
	}
	return function
}
