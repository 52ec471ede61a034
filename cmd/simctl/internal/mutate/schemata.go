package mutate

import (
	"cmp"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"tribune/sim/detrt/overlay"
)

//go:embed switch.go.txt
var switchSource string

const (
	// switchPackage is under sim because the package variables there are shared by all simulated processes.
	switchPackage = "tribune/sim/mutantswitch"
	switchName    = "_mutant" // the import name of switchPackage in mutated files
)

// Schemata returns the patches for a binary that contains all the mutants, which must be in the order of [Load]. A
// mutant's number is its index. The binary behaves like the original unless its environment contains the result of
// [Select]. Line numbers are preserved.
func Schemata(mutants []Mutant) []overlay.Patch { return patches(mutants, -1) }

// Patches returns the patches for a binary that contains only this mutant, selected by default.
func (m Mutant) Patches() []overlay.Patch { return patches([]Mutant{m}, 0) }

// switchPatch adds the package that selects one of a number of mutants.
func switchPatch(mutants, selected int) overlay.Patch {
	return overlay.Patch{
		Name: "mutant switch", Why: "selects a mutant", File: switchPackage + "/switch.go",
		New: strings.Replace(switchSource, "preselected = 0, -1", fmt.Sprintf("preselected = %d, %d", mutants, selected), 1),
	}
}

func importSwitch(offset int) edit {
	return insertion(offset, fmt.Sprintf("; import %s %q", switchName, switchPackage))
}

func patches(mutants []Mutant, selected int) []overlay.Patch {
	all := []overlay.Patch{switchPatch(len(mutants), selected)}
	sources := map[string]*source{}
	opening, closing := map[string][]edit{}, map[string][]edit{}
	for n, m := range mutants {
		sources[m.File] = m.source
		open, end := fmt.Sprintf("%s.%s(%d, ", switchName, m.wrapper, n), ")"
		if m.Operator == Drop {
			open, end = fmt.Sprintf("if %s.Keep(%d) { ", switchName, n), " }"
		}
		opening[m.File] = append(opening[m.File], insertion(m.span.from, open))
		closing[m.File] = append(closing[m.File], insertion(m.span.to, end))
		if m.comma != (span{}) {
			opening[m.File] = append(opening[m.File], edit{m.comma, ","})
		}
	}
	for _, file := range slices.Sorted(maps.Keys(sources)) {
		s := sources[file]
		// Outer mutants come first, so at one offset they must close last.
		slices.Reverse(closing[file])
		imports := importSwitch(s.importOffset)
		all = append(all, overlay.Patch{
			Name: "mutants of " + file, Why: "generated mutants", File: file,
			Old: s.text, New: apply(s.text, slices.Concat([]edit{imports}, closing[file], opening[file])),
		})
	}
	return all
}

func insertion(offset int, text string) edit { return edit{span{offset, offset}, text} }

// apply applies edits that do not overlap. Those at one offset keep their order.
func apply(text string, edits []edit) string {
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	var b strings.Builder
	offset := 0
	for _, e := range edits {
		b.WriteString(text[offset:e.from] + e.text)
		offset = e.to
	}
	return b.String() + text[offset:]
}

// The environment variables that a binary of [Schemata] reads.
const (
	selectionVar = "TRIBUNE_MUTANT"
	countersVar  = "TRIBUNE_MUTANT_HITS"
)

// Select returns the environment variable that selects a mutant of [Schemata] by its number.
func Select(n int) string { return fmt.Sprint(selectionVar, "=", n) }

// UnsetEnv removes the variables of [Select] and [Count] from the environment of this process. Runs and tests inherit
// these variables, so a value from the user's shell would replace the mutant that a command has selected.
func UnsetEnv() {
	_ = os.Unsetenv(selectionVar) // cannot fail on Linux
	_ = os.Unsetenv(countersVar)
}

// Hits are the counters of one mutant in a process.
type Hits struct {
	Reached uint64 // executions of its code
	Changed uint64 // executions in which the mutant could make a difference; for <, those with equal operands
}

// Count calls run, which runs a binary of [Schemata] with an additional environment variable, and returns the hits of
// each of its n mutants.
func Count(n int, run func(env string) error) (hits []Hits, err error) {
	f, err := os.CreateTemp("", "tribune-hits-*")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	hits = make([]Hits, n)
	// Allocate the blocks now: the run memory-maps the file, and a write to a hole crashes it if the disk is full.
	if _, err := f.WriteAt(make([]byte, binary.Size(hits)), 0); err != nil {
		return nil, err
	}
	if err := run(countersVar + "=" + f.Name()); err != nil {
		return nil, err
	}
	return hits, binary.Read(f, binary.NativeEndian, hits)
}
