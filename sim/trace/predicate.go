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
  kind=fault  node=s2  peer=s3     equal; also !=; node=- is the world itself
  text~"snapshot|install"          matches a regular expression; also node,
                                   peer and kind
  text="exit"                      the whole text
  at>12s  at<=1m30s                the virtual time; also = and !=
  size>1000  number>=500           bytes; the event's number
Combine terms with "and", "or", "not" and parentheses; "and" binds tighter than
"or". Put a value with spaces, parentheses or operators in double quotes, as in
Go.
`

// Predicate selects events; number is the event's number from 0.
type Predicate func(number uint64, e Event) bool

// PredicateError is a syntax error in a predicate.
type PredicateError struct {
	Text   string // the predicate
	Column int    // number of characters before the error
	Reason string
}

// Error shows the predicate with a caret below the error.
func (e *PredicateError) Error() string {
	return fmt.Sprintf("%s\n  %s\n  %*s", e.Reason, e.Text, e.Column+1, "^")
}

// ParsePredicate parses a predicate; see PredicateHelp. The error is a *PredicateError.
func ParsePredicate(text string) (p Predicate, err error) {
	parser := &parser{text: strings.Map(controlToSpace, strings.ToValidUTF8(text, "?"))}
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
	if parser.token != "" {
		parser.fail(parser.pos, `unexpected %q: want "and", "or" or the end`, parser.token)
	}
	return p, nil
}

// controlToSpace replaces a control character with a space, so that the caret of an error message lines up.
func controlToSpace(r rune) rune {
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
	text  string
	end   int    // offset after the current token
	token string // the current token; "" at the end
	pos   int    // offset of the current token
}

// fail aborts parsing: it panics with a *PredicateError for the byte offset pos, which ParsePredicate recovers.
func (p *parser) fail(pos int, format string, args ...any) {
	panic(&PredicateError{p.text, utf8.RuneCountInString(p.text[:pos]), fmt.Sprintf(format, args...)})
}

// operators lists the comparison operators, longer ones first.
const operators = "!= <= >= = < > ~"

// next reads the next token: a parenthesis, an operator, a quoted string with its quotes, or other
// characters up to any of these or a space.
func (p *parser) next() {
	for p.end < len(p.text) && p.text[p.end] == ' ' {
		p.end++
	}
	p.pos = p.end
	rest := p.text[p.end:]
	length := strings.IndexAny(rest, ` ()=<>~!"`)
	switch {
	case rest == "":
		length = 0
	case rest[0] == '(' || rest[0] == ')':
		length = 1
	case rest[0] == '"':
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			p.fail(p.pos, "this quoted string is not closed, or not valid in Go")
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
	p.token = rest[:length]
	p.end += length
}

// accept skips the current token if it equals the given one, and reports whether it did.
func (p *parser) accept(token string) bool {
	if p.token != token {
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
	if begin := p.pos; p.accept("(") {
		inner := p.or()
		if !p.accept(")") {
			p.fail(begin, `this parenthesis is not closed, or its terms are not joined by "and" or "or"`)
		}
		return inner
	}
	return p.term()
}

func (p *parser) term() Predicate {
	field, pos := p.token, p.pos
	if field == "" {
		p.fail(pos, "a term such as kind=fault is missing here")
	}
	const fields = " kind node peer text at size number "
	if !strings.Contains(fields, " "+field+" ") || strings.Contains(field, " ") {
		p.fail(pos, `unknown field %q: want one of %s, or "not"`, field, strings.TrimSpace(fields))
	}
	p.next()
	op, opPos := p.token, p.pos
	if op == "" || !strings.Contains(" "+operators+" ", " "+op+" ") {
		p.fail(opPos, "%s must be followed by one of %s", field, operators)
	}
	p.next()
	value, valuePos := p.token, p.pos
	if unquoted, err := strconv.Unquote(value); err == nil {
		value = unquoted
	} else if value == "" || strings.ContainsAny(value, "()=<>~!") {
		p.fail(valuePos, "%s%s must be followed by a value; quote a value with spaces or operators", field, op)
	}
	predicate := p.compileTerm(field, op, opPos, value, valuePos)
	p.next()
	return predicate
}

// compileTerm returns the predicate of a term.
func (p *parser) compileTerm(field, op string, opPos int, value string, valuePos int) Predicate {
	switch field {
	case "at":
		d, err := time.ParseDuration(value)
		if err != nil {
			p.fail(valuePos, "%q is not a time such as 12.5s", value)
		}
		return comparison(p.comparator(field, op, opPos), int64(d), func(_ uint64, e Event) int64 {
			return int64(e.At)
		})
	case "size", "number":
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			p.fail(valuePos, "%q is not a whole number", value)
		}
		return comparison(p.comparator(field, op, opPos), n, func(number uint64, e Event) int64 {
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
				p.fail(valuePos, "%v", err)
			}
		}
		return func(_ uint64, e Event) bool { return (get(e) == value) == (op == "=") }
	case "~":
		pattern, err := regexp.Compile(value)
		if err != nil {
			p.fail(valuePos, "%v", err)
		}
		return func(_ uint64, e Event) bool { return pattern.MatchString(get(e)) }
	}
	p.fail(opPos, "%s cannot be ordered: use =, != or ~", field)
	return nil
}

// comparator converts an operator to a test of a comparison's result.
func (p *parser) comparator(field, op string, pos int) func(int) bool {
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
	p.fail(pos, "%s is not a string: use =, !=, <, <=, > or >=", field)
	return nil
}

func comparison(accepts func(int) bool, operand int64, get func(uint64, Event) int64) Predicate {
	return func(n uint64, e Event) bool { return accepts(cmp.Compare(get(n, e), operand)) }
}
