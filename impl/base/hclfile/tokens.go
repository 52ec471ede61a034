package hclfile

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/hashicorp/hcl/hcl/parser"
	"github.com/hashicorp/hcl/hcl/scanner"
	"github.com/hashicorp/hcl/hcl/token"
	jsonscanner "github.com/hashicorp/hcl/json/scanner"
	jsontoken "github.com/hashicorp/hcl/json/token"
)

// checkTokens rejects the input that the parser mishandles, in one pass without recursion.
func checkTokens(src []byte) (err error) {
	var tok token.Token
	defer func() {
		if recover() != nil { // the library has no other way to report an invalid literal
			err = errorAt(tok.Pos, "invalid value %.40s", tok.Text)
		}
	}()
	scan := newScanner(src, func(pos token.Pos, msg string) { err = errorAt(pos, "%s", msg) })
	var s nesting
	for err == nil && tok.Type != token.EOF {
		if tok = scan(); err != nil {
			break
		}
		if tok.Type.IsLiteral() {
			tok.Value()
		}
		err = s.add(tok)
	}
	return err
}

func errorAt(pos token.Pos, format string, args ...any) error {
	return &parser.PosError{Pos: pos, Err: fmt.Errorf(format, args...)}
}

// nesting tracks the open brackets in a sequence of tokens.
type nesting struct {
	open  []bracket
	depth int // sum of the levels of open
	keys  int // number of keys (the name and its labels) read for the current item
	prev  token.Token
}

type bracket struct {
	token.Token
	levels int // what the bracket adds to the depth: the number of keys before it, at least 1
}

func (s *nesting) add(tok token.Token) error {
	isValue := s.prev.Type == token.ASSIGN
	if isValue && (tok.Type == token.EOF || tok.Type == token.RBRACE) {
		return errorAt(s.prev.Pos, "missing value after %q", s.prev.Text)
	}
	switch tok.Type {
	case token.COMMENT:
		if !strings.HasPrefix(tok.Text, "/*") && strings.ContainsAny(strings.TrimSpace(tok.Text), "\u0085\u2028\u2029") {
			return errorAt(tok.Pos, "a Unicode line separator does not end a comment: use LF or CRLF line ends")
		}
		return nil
	case token.ASSIGN:
	case token.IDENT, token.STRING:
		s.keys++
		if isValue {
			s.keys = 0
		}
	case token.LBRACE, token.LBRACK:
		b := bracket{tok, max(s.keys, 1)}
		s.open = append(s.open, b)
		s.depth += b.levels
		s.keys = 0
	case token.RBRACE, token.RBRACK:
		last := len(s.open) - 1
		if last < 0 || (s.open[last].Type == token.LBRACE) != (tok.Type == token.RBRACE) {
			return errorAt(tok.Pos, "unexpected %q", tok.Text)
		}
		s.depth -= s.open[last].levels
		s.open = s.open[:last]
		s.keys = 0
	case token.EOF:
		if len(s.open) > 0 {
			b := s.open[len(s.open)-1]
			return errorAt(b.Pos, "%q is not closed", b.Text)
		}
	default:
		s.keys = 0
	}
	if max(s.depth, s.keys) > MaxDepth {
		return errorAt(tok.Pos, "blocks and lists are nested more than %d deep", MaxDepth)
	}
	s.prev = tok
	return nil
}

// newScanner returns a function that yields the tokens of src, in the syntax that hcl.ParseBytes
// selects for it.
func newScanner(src []byte, report func(token.Pos, string)) func() token.Token {
	if !bytes.HasPrefix(bytes.TrimSpace(src), []byte("{")) {
		s := scanner.New(src)
		s.Error = report
		return s.Scan
	}
	types := map[jsontoken.Type]token.Type{
		jsontoken.EOF: token.EOF, jsontoken.COLON: token.ASSIGN,
		jsontoken.LBRACE: token.LBRACE, jsontoken.RBRACE: token.RBRACE,
		jsontoken.LBRACK: token.LBRACK, jsontoken.RBRACK: token.RBRACK,
		jsontoken.STRING: token.STRING, jsontoken.NUMBER: token.NUMBER, jsontoken.FLOAT: token.FLOAT,
	}
	s := jsonscanner.New(src)
	s.Error = func(pos jsontoken.Pos, msg string) { report(token.Pos(pos), msg) }
	return func() token.Token {
		t := s.Scan()
		return token.Token{Type: types[t.Type], Pos: token.Pos(t.Pos), Text: t.Text, JSON: true}
	}
}
