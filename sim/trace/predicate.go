package trace

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// PredicateHelp explains the language of ParsePredicate.
const PredicateHelp = `A predicate selects events. Its terms:
  kind=fault  node=s2  peer=s3     equal; != is not equal; node=- is the world itself
  text~"snapshot|install"          matches a regular expression; also node, peer and kind
  text="exit"                      the whole text
  at>12s  at<=1m30s                the virtual time; also = and !=
  size>1000  number>=500           bytes; the event's number
Combine terms with and, or, not and parentheses; and binds tighter than or. Put a value
with spaces or parentheses in double quotes, as in Go.
`

// Predicate selects events; number is the event's number from 0.
type Predicate func(number uint64, e Event) bool

// PredicateError is a syntax error in a predicate.
type PredicateError struct {
	Text   string // the predicate
	Column int    // number of characters before the error
	Reason string
}

// Error shows the predicate with a mark below the error.
func (e *PredicateError) Error() string {
	return fmt.Sprintf("%s\n  %s\n  %*s", e.Reason, e.Text, e.Column+1, "^")
}

// ParsePredicate parses a predicate; see PredicateHelp. The error is a *PredicateError.
func ParsePredicate(text string) (p Predicate, err error) {
	parser := &parser{text: strings.Map(oneLine, strings.ToValidUTF8(text, "?"))}
	defer func() {
		if r := recover(); r != nil {
			perr, ok := r.(*PredicateError)
			if !ok {
				panic(r)
			}
			p = nil
			err = perr
		}
	}()
	parser.next()
	p = parser.or()
	if parser.word != "" {
		parser.fail(parser.at, "unexpected %q: want and, or, or the end", parser.word)
	}
	return p, nil
}

// oneLine replaces control characters, so that the caret of an error message lines up with the text.
func oneLine(r rune) rune {
	if unicode.IsControl(r) {
		return ' '
	}
	return r
}

// parser is a recursive descent parser with one method per rule:
//
//	or    = and { "or" and } .
//	and   = unary { "and" unary } .
//	unary = "not" unary | "(" or ")" | term .
//	term  = field operator value .
type parser struct {
	text string
	rest int    // offset after the current token
	word string // the current token; "" at the end
	at   int    // offset of the current token
}

// fail ends the parsing with an error.
func (p *parser) fail(at int, format string, args ...any) {
	panic(&PredicateError{p.text, utf8.RuneCountInString(p.text[:at]), fmt.Sprintf(format, args...)})
}

// operators lists the comparison operators, longer ones first.
const operators = "!= <= >= = < > ~"

// next reads the next token: a parenthesis, an operator, a quoted string with its quotes, or other
// characters up to any of these or a space.
func (p *parser) next() {
	for p.rest < len(p.text) && p.text[p.rest] == ' ' {
		p.rest++
	}
	p.at = p.rest
	rest := p.text[p.rest:]
	length := strings.IndexAny(rest, ` ()=<>~!"`)
	switch {
	case rest == "":
		length = 0
	case rest[0] == '(' || rest[0] == ')':
		length = 1
	case rest[0] == '"':
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			p.fail(p.at, "this quoted string is not closed, or not valid in Go")
		}
		length = len(quoted)
	case length == 0:
		length = 1
		for op := range strings.FieldsSeq(operators) {
			if strings.HasPrefix(rest, op) {
				length = len(op)
				break
			}
		}
	case length < 0:
		length = len(rest)
	}
	p.word = rest[:length]
	p.rest += length
}

// accept skips the current token if it equals the given one.
func (p *parser) accept(word string) bool {
	if p.word != word {
		return false
	}
	p.next()
	return true
}

func (p *parser) or() Predicate {
	left := p.and()
	for p.accept("or") {
		a := left
		b := p.and()
		left = func(n uint64, e Event) bool { return a(n, e) || b(n, e) }
	}
	return left
}

func (p *parser) and() Predicate {
	left := p.unary()
	for p.accept("and") {
		a := left
		b := p.unary()
		left = func(n uint64, e Event) bool { return a(n, e) && b(n, e) }
	}
	return left
}

func (p *parser) unary() Predicate {
	if p.accept("not") {
		inner := p.unary()
		return func(n uint64, e Event) bool { return !inner(n, e) }
	}
	if begin := p.at; p.accept("(") {
		inner := p.or()
		if !p.accept(")") {
			p.fail(begin, "this parenthesis is not closed")
		}
		return inner
	}
	return p.term()
}

func (p *parser) term() Predicate {
	field, at := p.word, p.at
	if field == "" {
		p.fail(at, "a term such as kind=fault is missing here")
	}
	const fields = " kind node peer text at size number "
	if !strings.Contains(fields, " "+field+" ") || strings.Contains(field, " ") {
		p.fail(at, "unknown field %q: want one of %s, or the word not", field, strings.TrimSpace(fields))
	}
	p.next()
	op, opAt := p.word, p.at
	if op == "" || !strings.Contains(" "+operators+" ", " "+op+" ") {
		p.fail(opAt, "%s must be followed by one of %s", field, operators)
	}
	p.next()
	value, valueAt := p.word, p.at
	if unquoted, err := strconv.Unquote(value); err == nil {
		value = unquoted
	} else if value == "" || strings.ContainsAny(value, "()=<>~!") {
		p.fail(valueAt, "%s%s must be followed by a value; quote a value with spaces or operators", field, op)
	}
	test := p.test(field, op, opAt, value, valueAt)
	p.next()
	return test
}

// test returns the predicate of a term.
func (p *parser) test(field, op string, opAt int, value string, valueAt int) Predicate {
	switch field {
	case "at":
		d, err := time.ParseDuration(value)
		if err != nil {
			p.fail(valueAt, "%q is not a time such as 12.5s", value)
		}
		return compared(p.order(field, op, opAt), int64(d), func(_ uint64, e Event) int64 { return int64(e.At) })
	case "size", "number":
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			p.fail(valueAt, "%q is not a whole number", value)
		}
		return compared(p.order(field, op, opAt), n, func(number uint64, e Event) int64 {
			if field == "size" {
				return e.Size
			}
			return int64(number)
		})
	}
	get := map[string]func(Event) string{
		"kind": func(e Event) string { return e.Kind.String() },
		"node": func(e Event) string { return nodeName(e) },
		"peer": func(e Event) string { return e.Peer },
		"text": func(e Event) string { return e.Text },
	}[field]
	switch op {
	case "=", "!=":
		if field == "kind" {
			if _, err := ParseKind(value); err != nil {
				p.fail(valueAt, "%v", err)
			}
		}
		return func(_ uint64, e Event) bool { return (get(e) == value) == (op == "=") }
	case "~":
		pattern, err := regexp.Compile(value)
		if err != nil {
			p.fail(valueAt, "%v", err)
		}
		return func(_ uint64, e Event) bool { return pattern.MatchString(get(e)) }
	}
	p.fail(opAt, "%s cannot be ordered: use =, != or ~", field)
	return nil
}

// order converts an operator to a test of a comparison's result.
func (p *parser) order(field, op string, at int) func(int) bool {
	switch op {
	case "=":
		return func(c int) bool { return c == 0 }
	case "!=":
		return func(c int) bool { return c != 0 }
	case "<":
		return func(c int) bool { return c < 0 }
	case "<=":
		return func(c int) bool { return c <= 0 }
	case ">":
		return func(c int) bool { return c > 0 }
	case ">=":
		return func(c int) bool { return c >= 0 }
	}
	p.fail(at, "%s is not a string: use =, !=, <, <=, > or >=", field)
	return nil
}

func compared(fits func(int) bool, with int64, get func(uint64, Event) int64) Predicate {
	return func(n uint64, e Event) bool { return fits(cmp.Compare(get(n, e), with)) }
}
