package gotest

import (
	"fmt"
	"regexp"
	"strings"
)

// pattern is a value of -run or -skip. As in package testing, it has alternatives that are separated by |, and each
// has a regular expression for each level of subtests.
type pattern []alternative

type alternative struct {
	top      *regexp.Regexp // for the names of top-level tests
	subtests string         // the rest, with its leading slash
}

func parsePattern(flag, text string) (pattern, error) {
	var p pattern
	for _, alt := range split(text, '|') {
		levels := split(alt, '/')
		for i, level := range levels {
			re, err := regexp.Compile(level)
			if err != nil {
				return nil, fmt.Errorf("-%s %q: %w", flag, text, err)
			}
			if i == 0 {
				p = append(p, alternative{re, alt[len(level):]})
			}
		}
	}
	return p, nil
}

// split splits a regular expression at each separator that is neither escaped nor in brackets or parentheses.
func split(expr string, separator byte) (parts []string) {
	start, brackets, parens := 0, 0, 0
	for i := 0; i < len(expr); i++ {
		switch c := expr[i]; {
		case c == '\\':
			i++
		case c == '[':
			brackets++
		case c == ']':
			brackets = max(brackets-1, 0)
		case brackets > 0:
		case c == '(':
			parens++
		case c == ')':
			parens--
		case c == separator && parens == 0:
			parts, start = append(parts, expr[start:i]), i+1
		}
	}
	return append(parts, expr[start:])
}

// narrow returns a pattern that matches the same part of the named top-level test as p, and no other test; "" if p
// matches nothing of it. It also reports whether p matches all its subtests.
func (p pattern) narrow(name string) (text string, whole bool) {
	exact := "^" + name + "$"
	var alternatives []string
	for _, alt := range p {
		switch {
		case !alt.top.MatchString(name):
		case alt.subtests == "":
			return exact, true
		default:
			alternatives = append(alternatives, exact+alt.subtests)
		}
	}
	return strings.Join(alternatives, "|"), false
}

// test is a top-level test, an example, or the seed corpus of a fuzz target.
type test struct {
	name      string
	run, skip string // patterns for the test binary
	// with is a pattern of the tests that run in the same process, if any, and shuffle the value of -test.shuffle.
	with, shuffle string
}

// joined returns t in a process with the tests that with matches, unless skip matches them.
func (t test) joined(with, skip, shuffle string) test {
	t.with, t.skip, t.shuffle = with, skip, shuffle
	return t
}

// selection returns the value of -test.run. It is the same for all tests that t.with matches, and so is the run.
func (t test) selection() string {
	if t.with == "" {
		return t.run
	}
	with, _ := parsePattern("with", t.with) // listPackages has checked the user's patterns
	if own, _ := with.narrow(t.name); own != "" {
		return t.with
	}
	return either(t.with, t.run)
}

// either returns a pattern with the alternatives of a and b, each of which may be empty.
func either(a, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + "|" + b
}

// topLevel returns the top-level test of a test or subtest.
func topLevel(name string) string {
	top, _, _ := strings.Cut(name, "/")
	return top
}

// within reports whether name is the test parent, or one of its subtests at any depth.
func within(name, parent string) bool { return name == parent || strings.HasPrefix(name, parent+"/") }

// selectTests returns the tests that run matches, unless skip matches them.
func selectTests(names []string, run, skip pattern) (tests []test) {
	for _, name := range names {
		t := test{name: name}
		var skipped bool
		t.run, _ = run.narrow(name)
		t.skip, skipped = skip.narrow(name)
		if t.run != "" && !skipped {
			tests = append(tests, t)
		}
	}
	return tests
}
