package nemesis

import (
	"regexp"
	"regexp/syntax"
	"strings"
)

// A textPattern is a regular expression for the text of events, which rejects most texts without running a match.
// Watches run out of band, where each sync.Pool is empty. There, package regexp allocates 32 KiB for each match.
type textPattern struct {
	expr    *regexp.Regexp
	literal string // every match contains it; may be empty
}

// newTextPattern compiles expr, and panics if it is invalid. It returns nil if expr is empty.
func newTextPattern(expr string) *textPattern {
	if expr == "" {
		return nil
	}
	p := &textPattern{expr: regexp.MustCompile(expr)}
	if tree, err := syntax.Parse(expr, syntax.Perl); err == nil {
		p.literal = requiredLiteral(tree)
	}
	return p
}

// requiredLiteral returns a string that every match of tree contains, or "".
func requiredLiteral(tree *syntax.Regexp) string {
	longest := ""
	switch tree.Op {
	case syntax.OpLiteral:
		ignoresCase := tree.Flags&syntax.FoldCase != 0
		if !ignoresCase {
			// U+FFFD also matches any invalid byte.
			longest, _, _ = strings.Cut(string(tree.Rune), "\uFFFD")
		}
	case syntax.OpConcat, syntax.OpCapture:
		for _, part := range tree.Sub {
			if literal := requiredLiteral(part); len(literal) > len(longest) {
				longest = literal
			}
		}
	}
	return longest
}

// find is like regexp.Regexp.FindStringSubmatch.
func (p *textPattern) find(text string) []string {
	if !strings.Contains(text, p.literal) {
		return nil
	}
	return p.expr.FindStringSubmatch(text)
}
