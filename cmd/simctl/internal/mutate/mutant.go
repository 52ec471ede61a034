// Package mutate generates mechanical mutants of Go packages.
//
// [Load] finds all mutants of some packages, and [Sample] selects some at random. Building each mutant would
// take far longer than running it, so [Schemata] returns patches that put any number of them into one binary, each
// behind a switch (Untch, Offutt and Harrold: Mutation analysis using mutant schemata, ISSTA 1993). The binary
// selects a mutant at startup, and can count how often it reaches each mutant. [Combine] does the same for written
// mutants.
//
// Each [Operator] says what it changes. Constant expressions and files named metrics.go are not mutated. Neither are
// calls that only log or update metrics, their arguments, and conditions that guard only such calls. Error handling is
// mutated like all other code.
package mutate

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// An Operator is a kind of change.
type Operator string

// The operators.
const (
	// Negate negates the condition of an if, of a for, or of a case in a switch without a tag.
	Negate Operator = "negate"
	// Drop removes a statement other than a declaration or a control structure. It never removes a panic, and removes
	// a return only from an if without an else, since otherwise a function might lose its terminating statement.
	Drop Operator = "drop"
	// Compare exchanges < and <=, > and >=, and also == and != where that is not the same as Negate.
	Compare Operator = "compare"
	// Clock removes the monotonic reading from the result of time.Now or the argument of time.Since or time.Until.
	// It skips calls such as time.Now().Unix(), which use only the wall clock.
	Clock Operator = "clock"
)

// A Mutant is one change to a source file.
type Mutant struct {
	// Name consists of the package, the function, the operator and a hash: "kv.Set-negate-3fa1c2". It changes only
	// with the qualified name of the function, with the mutated code, or when an identical piece of code in the
	// function is added, removed or reordered.
	Name     string
	Operator Operator // empty for a written mutant, which has only a name
	// File is the import path of the package followed by the name of the file.
	File string
	Line int

	source  *source
	change  edit   // the mutation as a plain edit, without a switch
	wrapper string // the mutantswitch function that wraps the code, such as "Less"; "" for a statement
	span    span   // the code that is wrapped
	comma   span   // the <, <=, > or >= that becomes the comma between the wrapper's arguments, if any
}

// source is a Go file.
type source struct {
	text         string
	importOffset int // the offset after the package clause, where an import can be inserted
}

// span is a range of offsets in a source.
type span struct{ from, to int }

// edit replaces a span.
type edit struct {
	span
	text string
}

var namePattern = regexp.MustCompile(`^(\w+)\.[\pL\pN_.]+-(negate|drop|compare|clock)-[0-9a-f]{6}$`)

// PackageOf returns the name of the package in a mutant's name. It reports whether the name is well formed.
func PackageOf(name string) (pkg string, ok bool) {
	match := namePattern.FindStringSubmatch(name)
	if match == nil {
		return "", false
	}
	return match[1], true
}

// Diff returns the change as a hunk of a unified diff.
func (m Mutant) Diff() string {
	const context = 2 // lines
	text, e := m.source.text, m.change
	from := strings.LastIndexByte(text[:e.from], '\n') + 1
	rest, _, _ := strings.Cut(text[e.to:], "\n")
	to := min(e.to+len(rest)+1, len(text))
	lines := func(s string) []string { return slices.Collect(strings.Lines(s)) }
	before, old, after := lines(text[:from]), lines(text[from:to]), lines(text[to:])
	changed := lines(text[from:e.from] + e.text + text[e.to:to])
	if strings.TrimSpace(strings.Join(changed, "")) == "" {
		changed = nil
	}
	first := max(len(before)-context, 0)
	before, after = before[first:], after[:min(context, len(after))]

	var b strings.Builder
	same := len(before) + len(after)
	fmt.Fprintf(&b, "@@ -%d,%d +%d,%d @@\n", first+1, same+len(old), first+1, same+len(changed))
	write := func(mark string, lines []string) {
		for _, line := range lines {
			b.WriteString(mark + strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	write(" ", before)
	write("-", old)
	write("+", changed)
	write(" ", after)
	return b.String()
}

// Sample returns a uniform sample of n mutants, or all if there are fewer, ordered by a hash of the seed and each
// mutant's name. So a larger sample begins with the smaller one, and a small edit of the code leaves most of a sample
// as it is.
func Sample(all []Mutant, n int, seed uint64) []Mutant {
	ranks := make(map[string][]byte, len(all))
	for _, m := range all {
		sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", seed, m.Name))
		ranks[m.Name] = sum[:]
	}
	all = slices.Clone(all)
	slices.SortFunc(all, func(a, b Mutant) int { return bytes.Compare(ranks[a.Name], ranks[b.Name]) })
	return all[:min(n, len(all))]
}
