package filter

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// scanner reads the tokens of an expression. After the first error it finds no further token.
type scanner struct {
	src string
	pos int
	err error
}

func (s *scanner) fail(err error) {
	if s.err == nil {
		s.err = err
	}
	s.pos = len(s.src)
}

// expected records a syntax error at the current position, in Consul's format.
func (s *scanner) expected(what string) {
	if s.err != nil {
		return
	}
	before := s.src[:s.pos]
	line, column := 1+strings.Count(before, "\n"), s.pos-strings.LastIndexByte(before, '\n')
	s.fail(fmt.Errorf("%d:%d (%d): no match found, expected: %s", line, column, s.pos, what))
}

// rest skips white space and returns the remaining text.
func (s *scanner) rest() string {
	rest := strings.TrimLeft(s.src[s.pos:], " \t\r\n")
	s.pos = len(s.src) - len(rest)
	return rest
}

// accept consumes a keyword or an operator if it comes next.
func (s *scanner) accept(token string) bool {
	after, ok := strings.CutPrefix(s.rest(), token)
	if !ok || isNameByte(token[0]) && after != "" && (isNameByte(after[0]) || after[0] == '.') {
		return false
	}
	s.pos += len(token)
	return true
}

func (s *scanner) expect(token string) {
	if !s.accept(token) {
		s.expected(strconv.Quote(token))
	}
}

// peek reports whether one of the tokens comes next.
func (s *scanner) peek(tokens ...string) bool {
	ahead := *s
	return slices.ContainsFunc(tokens, ahead.accept)
}

func isNameByte(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_' || c == '/' || c == '-'
}

// valueStart lists what a value can begin with, exactly as Consul's error message does.
const valueStart = `"-", "0", "\"", "` + "`" + `", [ \t\r\n], [1-9] or [a-zA-Z]`

// name reads one or more letters, digits, underscores, slashes or hyphens.
func (s *scanner) name() string {
	if rest := s.rest(); rest == "" || !isNameByte(rest[0]) {
		s.expected("a name")
	}
	return s.word()
}

// word is like name, but an empty result is not an error.
func (s *scanner) word() string {
	rest := s.rest()
	n := 0
	for n < len(rest) && isNameByte(rest[n]) {
		n++
	}
	s.pos += n
	return rest[:n]
}

// quoted reads a string in back quotes, or in double quotes with Go's escapes.
func (s *scanner) quoted() string {
	literal, err := strconv.QuotedPrefix(s.rest())
	if err != nil || literal[0] == '\'' { // QuotedPrefix also accepts a rune literal
		s.expected("a terminated string with valid escapes; backslashes are literal between back quotes")
		return ""
	}
	s.pos += len(literal)
	text, _ := strconv.Unquote(literal) // QuotedPrefix has validated it
	return text
}

// operand is a value or a selector, depending on the operator.
type operand struct {
	text string
	path []string // nil if it cannot be a selector
}

func (s *scanner) operand() operand {
	if s.peek(`"`, "`") {
		o := operand{text: s.quoted()}
		if pointer, ok := strings.CutPrefix(o.text, "/"); ok { // RFC 6901
			for part := range strings.SplitSeq(pointer, "/") {
				o.path = append(o.path, strings.ReplaceAll(strings.ReplaceAll(part, "~1", "/"), "~0", "~"))
			}
		}
		return o
	}
	path := []string{s.word()}
	if path[0] == "" {
		s.expected(valueStart)
	}
	for {
		switch {
		case s.accept("."):
			path = append(path, s.name())
		case s.accept("["):
			path = append(path, s.quoted())
			s.expect("]")
		default:
			return operand{strings.Join(path, "."), path}
		}
	}
}
