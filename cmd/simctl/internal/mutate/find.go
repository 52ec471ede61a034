package mutate

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/scanner"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// metricsFile holds the metrics of a package. It is not mutated, nor are statements of that package that only call it.
const metricsFile = "metrics.go"

// telemetryPackages are the packages whose calls are assumed only to log or update metrics.
var telemetryPackages = []string{"log", "log/slog", "github.com/hashicorp/go-hclog", "github.com/hashicorp/go-metrics",
	"tribune/impl/base/logging", "tribune/impl/base/metrics"}

// boundaries maps each ordering operator to its mutation, and to its function in package mutantswitch.
var boundaries = map[token.Token]struct {
	to      token.Token
	wrapper string
}{
	token.LSS: {token.LEQ, "Less"},
	token.LEQ: {token.LSS, "LessEqual"},
	token.GTR: {token.GEQ, "Greater"},
	token.GEQ: {token.GTR, "GreaterEqual"},
}

// finder finds the mutants of a package.
type finder struct {
	fset *token.FileSet
	info *types.Info

	// The current position of the walk.
	file     string
	source   *source
	function string // qualified name, such as "kv.Set"

	found  []Mutant // namedMutants appends a hash to each name
	tokens []string // for each mutant, the tokens of the statement or expression that it mutates
}

func (f *finder) walk(file *ast.File, name, text string) {
	f.file = name
	f.source = &source{text, f.span(file.Name).to}
	for _, decl := range file.Decls {
		f.function = file.Name.Name + "." + declName(decl)
		ast.PreorderStack(decl, nil, f.visit)
	}
}

// declName returns "F" for a function, "T.M" for a method and "var" for the initializers of variables.
func declName(decl ast.Decl) string {
	fn, ok := decl.(*ast.FuncDecl)
	if !ok {
		return "var"
	}
	if fn.Recv != nil {
		for n := range ast.Preorder(fn.Recv.List[0].Type) {
			if receiver, ok := n.(*ast.Ident); ok {
				return receiver.Name + "." + fn.Name.Name
			}
		}
	}
	return fn.Name.Name
}

// visit adds the mutants of a node, and reports whether its children may have any.
func (f *finder) visit(n ast.Node, ancestors []ast.Node) bool {
	if len(ancestors) == 0 {
		return true
	}
	parent := ancestors[len(ancestors)-1]
	if s, ok := n.(ast.Stmt); ok {
		if _, isIf := s.(*ast.IfStmt); !isIf && f.onlyTelemetry(s) { // an if's init statement may have mutants
			return false
		}
		if f.droppable(s, ancestors) {
			f.add(s, Mutant{Operator: Drop, span: f.span(s), change: edit{f.span(s), ""}})
		}
	}
	e, ok := n.(ast.Expr)
	if !ok {
		return true
	}
	if f.info.Types[e].Value != nil {
		return false
	}
	condition := isCondition(e, ancestors)
	if condition {
		if ifStmt, ok := parent.(*ast.IfStmt); ok && f.onlyTelemetry(ifStmt) {
			return false
		}
		f.add(e, Mutant{Operator: Negate, wrapper: "Not", span: f.span(e), change: edit{f.span(e), f.negated(e)}})
	}
	switch e := e.(type) {
	case *ast.BinaryExpr:
		f.addCompare(e, condition)
	case *ast.CallExpr:
		f.addClock(e, parent)
	}
	return true
}

func isCondition(e ast.Expr, ancestors []ast.Node) bool {
	switch parent := ancestors[len(ancestors)-1].(type) {
	case *ast.IfStmt:
		return parent.Cond == e
	case *ast.ForStmt:
		return parent.Cond == e
	case *ast.CaseClause:
		s, ok := ancestors[len(ancestors)-3].(*ast.SwitchStmt)
		return ok && s.Tag == nil
	}
	return false
}

func (f *finder) negated(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.UnaryExpr:
		if e.Op == token.NOT {
			return f.text(e.X)
		}
	case *ast.BinaryExpr:
		switch e.Op {
		case token.EQL:
			return f.text(e.X) + " != " + f.text(e.Y)
		case token.NEQ:
			return f.text(e.X) + " == " + f.text(e.Y)
		}
		return "!(" + f.text(e) + ")"
	}
	return "!" + f.text(e)
}

// droppable reports whether Drop applies to a statement.
func (f *finder) droppable(s ast.Stmt, ancestors []ast.Node) bool {
	switch parent := ancestors[len(ancestors)-1].(type) {
	case *ast.BlockStmt, *ast.CaseClause:
	case *ast.CommClause:
		if parent.Comm == s {
			return false
		}
	default: // not directly in a statement list, such as the init statement of an if
		return false
	}
	switch s := s.(type) {
	case *ast.IncDecStmt, *ast.SendStmt, *ast.GoStmt, *ast.DeferStmt:
		return true
	case *ast.AssignStmt:
		return s.Tok != token.DEFINE
	case *ast.BranchStmt:
		return s.Tok == token.BREAK || s.Tok == token.CONTINUE
	case *ast.ExprStmt:
		call, ok := ast.Unparen(s.X).(*ast.CallExpr)
		return !ok || f.callee(call) != types.Universe.Lookup("panic")
	case *ast.ReturnStmt:
		ifStmt, ok := ancestors[len(ancestors)-2].(*ast.IfStmt)
		return ok && ifStmt.Else == nil
	}
	return false
}

// addCompare adds the mutant of a comparison. If e is a whole condition, == and != are left to Negate.
func (f *finder) addCompare(e *ast.BinaryExpr, condition bool) {
	if _, ok := f.info.TypeOf(e).(*types.Basic); !ok { // mutantswitch's comparisons return bool, not a named type
		return
	}
	offset := f.fset.Position(e.OpPos).Offset
	operator := span{offset, offset + len(e.Op.String())}
	m := Mutant{Operator: Compare, span: f.span(e)}
	switch boundary, ordering := boundaries[e.Op]; {
	case ordering && !f.shiftsConstant(e):
		m.wrapper, m.comma, m.change = boundary.wrapper, operator, edit{operator, boundary.to.String()}
	case e.Op == token.EQL && !condition:
		m.wrapper, m.change = "Not", edit{operator, "!="}
	case e.Op == token.NEQ && !condition:
		m.wrapper, m.change = "Not", edit{operator, "=="}
	default:
		return
	}
	f.add(e, m)
}

// shiftsConstant reports whether e contains a shift like 1<<n. Such a shift takes its type from the other operand
// of a comparison, but not from the other argument of a generic function, so it cannot be passed to mutantswitch.Less.
func (f *finder) shiftsConstant(e ast.Expr) bool {
	for n := range ast.Preorder(e) {
		shift, ok := n.(*ast.BinaryExpr)
		if ok && (shift.Op == token.SHL || shift.Op == token.SHR) &&
			f.info.Types[shift.X].Value != nil && f.info.Types[shift].Value == nil {
			return true
		}
	}
	return false
}

// addClock adds the mutant of a call that reads the clock.
func (f *finder) addClock(call *ast.CallExpr, parent ast.Node) {
	fn, ok := f.callee(call).(*types.Func)
	if !ok {
		return
	}
	var timeExpr ast.Expr
	switch fn.FullName() {
	case "time.Now":
		// These methods use only the wall clock anyway.
		wall := []string{"UTC", "In", "Local", "Round", "Truncate", "Format",
			"Unix", "UnixMilli", "UnixMicro", "UnixNano"}
		if method, ok := parent.(*ast.SelectorExpr); ok && slices.Contains(wall, method.Sel.Name) {
			return
		}
		timeExpr = call
	case "time.Since", "time.Until":
		timeExpr = call.Args[0]
	default:
		return
	}
	text := f.text(timeExpr)
	if _, ok := timeExpr.(*ast.StarExpr); ok {
		text = "(" + text + ")"
	}
	f.add(call, Mutant{Operator: Clock, wrapper: "Wall", span: f.span(timeExpr),
		change: edit{f.span(timeExpr), text + ".Round(0)"}})
}

// onlyTelemetry reports whether a statement only logs or updates metrics. For an if, only its branches count.
func (f *finder) onlyTelemetry(s ast.Stmt) bool {
	var call *ast.CallExpr
	switch s := s.(type) {
	case *ast.BlockStmt:
		return len(s.List) > 0 && !slices.ContainsFunc(s.List, func(s ast.Stmt) bool {
			ifStmt, ok := s.(*ast.IfStmt)
			return !f.onlyTelemetry(s) || ok && (ifStmt.Init != nil || containsCall(ifStmt.Cond))
		})
	case *ast.IfStmt:
		return f.onlyTelemetry(s.Body) && (s.Else == nil || f.onlyTelemetry(&ast.BlockStmt{List: []ast.Stmt{s.Else}}))
	case *ast.DeferStmt:
		call = s.Call
	case *ast.ExprStmt:
		call, _ = s.X.(*ast.CallExpr)
	}
	if call == nil {
		return false
	}
	if literal, ok := call.Fun.(*ast.FuncLit); ok {
		return f.onlyTelemetry(literal.Body)
	}
	callee := f.callee(call)
	if callee == nil || callee.Pkg() == nil {
		return false
	}
	return slices.Contains(telemetryPackages, callee.Pkg().Path()) ||
		callee.Pkg().Path() == path.Dir(f.file) && filepath.Base(f.fset.Position(callee.Pos()).Filename) == metricsFile
}

// containsCall reports whether an expression contains a call, which may have effects.
func containsCall(e ast.Expr) bool {
	for n := range ast.Preorder(e) {
		if _, ok := n.(*ast.CallExpr); ok {
			return true
		}
	}
	return false
}

// callee returns the object that a call names, such as a function, or nil.
func (f *finder) callee(call *ast.CallExpr) types.Object {
	switch fun := ast.Unparen(call.Fun).(type) {
	case *ast.Ident:
		return f.info.Uses[fun]
	case *ast.SelectorExpr:
		return f.info.Uses[fun.Sel]
	}
	return nil
}

func (f *finder) span(n ast.Node) span {
	return span{f.fset.Position(n.Pos()).Offset, f.fset.Position(n.End()).Offset}
}

func (f *finder) text(n ast.Node) string {
	s := f.span(n)
	return f.source.text[s.from:s.to]
}

// add adds a mutant of a node.
func (f *finder) add(n ast.Node, m Mutant) {
	m.Name = f.function + "-" + string(m.Operator)
	m.File, m.source = f.file, f.source
	m.Line = 1 + strings.Count(f.source.text[:m.change.from], "\n")
	f.found = append(f.found, m)
	f.tokens = append(f.tokens, tokens(f.text(n)))
}

// namedMutants returns the mutants with complete names. Identical code in one function, such as "err != nil", is
// numbered. The hash includes the number of duplicates, so that a new one renames all of them: a name must never pass
// from one mutant to another, which would inherit its entry in the list of equivalent mutants.
func (f *finder) namedMutants() []Mutant {
	type duplicate struct{ name, code string }
	total, seen := map[duplicate]int{}, map[duplicate]int{}
	for i, m := range f.found {
		total[duplicate{m.Name, f.tokens[i]}]++
	}
	for i, m := range f.found {
		key := duplicate{m.Name, f.tokens[i]}
		seen[key]++
		sum := sha256.Sum256(fmt.Appendf(nil, "%d of %d: %s", seen[key], total[key], key.code))
		f.found[i].Name = fmt.Sprintf("%s-%x", m.Name, sum[:3])
	}
	return f.found
}

// tokens returns the tokens of code separated by spaces, so that comments and formatting do not affect a mutant's name.
func tokens(code string) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), []byte(code), nil, 0)
	var b strings.Builder
	for {
		switch _, tok, literal := s.Scan(); {
		case tok == token.EOF:
			return b.String()
		case tok == token.COMMA || tok == token.SEMICOLON: // skipped: wrapping a line adds or removes them
		case tok.IsLiteral():
			b.WriteString(literal + " ")
		default:
			b.WriteString(tok.String() + " ")
		}
	}
}
