package casefile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// Limits on the size of a file, far above what real files need.
const (
	maxBytes  = 256 << 10
	maxDepth  = 50      // nested lists and maps
	maxValues = 100_000 // after aliases are expanded
)

// parse parses text, which must contain exactly one YAML document.
func parse(text string) (ast.Node, error) {
	if len(text) > maxBytes {
		return nil, &lineError{0, fmt.Sprintf("it has %d bytes; the limit is %d", len(text), maxBytes)}
	}
	tokens := lexer.Tokenize(text)
	if err := cmp.Or(checkNesting(tokens), checkRepeatedHeaders(tokens), checkCommas(tokens)); err != nil {
		return nil, err
	}
	tree, err := parser.Parse(tokens, 0)
	if err != nil {
		return nil, syntaxError(err, text)
	}
	var document ast.Node
	// The parser returns a directive, such as %YAML 1.2, as a document of its own.
	isDirective := func(d *ast.DocumentNode) bool { return d.Body != nil && d.Body.Type() == ast.DirectiveType }
	for i, d := range slices.DeleteFunc(tree.Docs, isDirective) {
		switch {
		case d.Body == nil:
		case i > 0:
			start := d.Body.GetToken()
			if d.Start != nil {
				start = d.Start
			}
			return nil, secondDocument(start)
		default:
			document = d.Body
		}
	}
	if document == nil && strings.TrimSpace(text) == "" {
		return nil, &lineError{0, "it is empty"}
	}
	if document == nil {
		return nil, &lineError{0, "there are only comments or document markers in it"}
	}
	return document, nil
}

func secondDocument(start *token.Token) error {
	return &lineError{start.Position.Line, "a second document begins here; a file has one"}
}

// checkRepeatedHeaders returns an error if content follows two consecutive "---". The parser would silently drop it.
func checkRepeatedHeaders(tokens token.Tokens) error {
	var repeated *token.Token
	afterHeader := false
	for _, t := range tokens {
		switch {
		case t.Type == token.CommentType:
			continue
		case t.Type == token.DocumentHeaderType && afterHeader:
			repeated = t
		case t.Type != token.DocumentHeaderType && t.Type != token.DocumentEndType && repeated != nil:
			return secondDocument(repeated)
		}
		afterHeader = t.Type == token.DocumentHeaderType
	}
	return nil
}

// checkNesting limits the depth of brackets and markers (-, ?, anchors and tags), since the parser is recursive and
// has no limit. The depth of indentation is limited by maxBytes.
func checkNesting(tokens token.Tokens) error {
	brackets := 0 // open brackets
	markers := 0  // consecutive markers, as in "- - -"
	for _, t := range tokens {
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets--
		case token.SequenceEntryType, token.MappingKeyType, token.AnchorType, token.TagType:
			if !followsEmptyEntry(t) {
				markers++
			}
		default:
			if t.Prev == nil || t.Prev.Type != token.AnchorType { // an anchor's name is not a value
				markers = 0
			}
		}
		if brackets+markers > maxDepth {
			return &lineError{t.Position.Line, fmt.Sprintf("lists and maps are nested more than %d deep here", maxDepth)}
		}
	}
	return nil
}

// followsEmptyEntry reports whether t begins a list entry that follows an empty one, and is not nested in it.
func followsEmptyEntry(t *token.Token) bool {
	return t.Type == token.SequenceEntryType && t.Prev != nil && t.Prev.Type == token.SequenceEntryType &&
		t.Position.Column <= t.Prev.Position.Column
}

// syntaxError explains a syntax error in plain words.
func syntaxError(err error, text string) error {
	var e yaml.Error
	if !errors.As(err, &e) || e.GetToken() == nil || e.GetToken().Position == nil {
		return &lineError{0, "it is not YAML: check indentation, quotation marks and brackets"}
	}
	lineNumber := e.GetToken().Position.Line
	lines := strings.Split(text, "\n")
	line := lines[min(max(lineNumber, 1), len(lines))-1]
	for _, c := range causes() {
		pattern := regexp.MustCompile(c.pattern)
		if found := pattern.FindStringSubmatchIndex(e.GetMessage()); found != nil &&
			regexp.MustCompile(c.line).MatchString(line) {
			return &lineError{lineNumber, string(pattern.ExpandString(nil, c.explanation, e.GetMessage(), found))}
		}
	}
	return &lineError{
		lineNumber,
		fmt.Sprintf("this is not YAML: check indentation, quotation marks and brackets around %q", excerpt(line)),
	}
}

// cause maps an error of the YAML parser to an explanation for the user.
type cause struct {
	pattern     string // a regular expression for the error message
	line        string // a regular expression for the line of the error
	explanation string // the explanation; it may refer to groups of pattern
}

func causes() []cause {
	return []cause{
		{``, "^ *\t", "there is a tab in the indentation; YAML takes spaces"},
		{``, `[“”„‘’«»]`, `there are typographic quotation marks; write " or '`},
		{``, `^\s*[–—−]\s`, "a list entry must begin with a hyphen (-), not a dash"},
		{``, "^\\s*```", "``` is a Markdown code fence; remove this line"},
		{`mapping key (".*") already defined at \[(\d+):\d+\]`, ``, "the key $1 is given twice, first in line $2"},
		{`end character of (double|single)-quoted`, ``, "a quotation mark is not closed"},
		{`'[\]})]'|'[\[{]'|flow map`, ``, "a bracket is unmatched, or a comma is missing"},
		{
			`mapping value is not allowed|pre-defined|map key-value|unexpected map key`,
			`:.*:`,
			`text with a colon and a space in it needs quotation marks, such as about: "first: a partition"`,
		},
		{`alias`, ``, "an alias needs an anchor, such as *name after &name"},
		{
			`non-map value|unexpected key name|not allowed in this context|invalid key`,
			``,
			"expected a key with a colon and a space, such as duration: 60s, indented like the keys around it",
		},
	}
}
