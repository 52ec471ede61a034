package limit

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits on the regular expressions of a request, in total.
const (
	maxPatternLength = 256 << 10 // bytes
	maxPatternSize   = 300_000   // elements, with repetitions expanded
	maxClassSteps    = 1_000_000 // see classSteps; about 30 ms
)

// Patterns compiles the regular expressions of one request, which share the limits. The zero value is ready for use.
type Patterns struct{ length, size, steps int }

// Compile is like regexp.Compile, but refuses an expression that exceeds what remains of the limits.
func (p *Patterns) Compile(expression string) (*regexp.Regexp, error) {
	if p.length += len(expression); p.length > maxPatternLength {
		return nil, fmt.Errorf("the regular expressions are longer than %d bytes", maxPatternLength)
	}
	if p.steps += classSteps(expression); p.steps > maxClassSteps {
		return nil, fmt.Errorf("the character classes of the regular expressions cover more than %d characters: "+
			"use fewer Unicode classes, or narrower ranges with (?i)", maxClassSteps)
	}
	tree, err := syntax.Parse(expression, syntax.Perl)
	if err != nil {
		return nil, err
	}
	if p.size += expandedSize(tree); p.size > maxPatternSize {
		return nil, fmt.Errorf("the regular expressions expand to more than %d elements", maxPatternSize)
	}
	return regexp.Compile(expression)
}

// expandedSize estimates the size of a compiled regular expression.
func expandedSize(re *syntax.Regexp) int {
	size := max(1, len(re.Rune))
	for _, sub := range re.Sub {
		size += expandedSize(sub) * max(1, re.Min, re.Max)
	}
	return size
}

const (
	unicodeClassSteps = 2000    // a class such as \pL has up to about this many range bounds, which the parser sorts
	lastFoldingRune   = 0x1e943 // no later character has another case
	anyEscape         = 0o777   // the highest character that an escape without braces can stand for
)

// classSteps estimates, without parsing, the work that the parser spends on character classes. If case is ignored,
// it visits each character of a range. To err on the high side, every hyphen after a bracket counts as a range.
func classSteps(expression string) int {
	folds, afterBracket := mayIgnoreCase(expression), false
	steps := 0
	var low, previous rune
	for rest := expression; rest != ""; {
		if strings.HasPrefix(rest, `\p`) || strings.HasPrefix(rest, `\P`) {
			steps += unicodeClassSteps
		}
		r, size := nextCharacter(rest)
		if folds && afterBracket && previous == '-' {
			if low == anyEscape {
				low = 0
			}
			steps += int(max(0, min(r, lastFoldingRune)-low))
		}
		if steps > maxClassSteps {
			break
		}
		afterBracket = afterBracket || r == '['
		low, previous, rest = previous, r, rest[size:]
	}
	return steps
}

// mayIgnoreCase reports whether an expression has a group of flags with i.
func mayIgnoreCase(expression string) bool {
	for _, group := range strings.Split(expression, "(?")[1:] {
		if strings.HasPrefix(strings.TrimLeft(group, "msU"), "i") {
			return true
		}
	}
	return false
}

// nextCharacter returns the first character of an expression, and its size there. An escape other than \x{...} counts
// as anyEscape.
func nextCharacter(expression string) (rune, int) {
	if digits, ok := strings.CutPrefix(expression, `\x{`); ok {
		after := strings.TrimLeft(digits, "0123456789abcdefABCDEF")
		if r, err := strconv.ParseInt(digits[:len(digits)-len(after)], 16, 32); err == nil && strings.HasPrefix(after, "}") {
			return rune(r), len(expression) - len(after) + 1
		}
	}
	if len(expression) > 1 && expression[0] == '\\' {
		return anyEscape, 2
	}
	return utf8.DecodeRuneInString(expression)
}
