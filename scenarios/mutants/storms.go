package mutants

import (
	"fmt"
	"slices"
	"strings"
)

// StormScore is the measurement of the written mutants with storms alone.
type StormScore struct {
	Command string        `json:"command"`
	Machine string        `json:"machine"`
	Storms  int           `json:"storms"` // number of storms that pass without a mutant
	Mutants []StormResult `json:"mutants"`
}

// StormResult is the result of a written mutant in the storms.
type StormResult struct {
	Name    string   `json:"name"`
	Outcome Outcome  `json:"outcome"`
	Seed    uint64   `json:"seed,omitempty"`   // of a storm that catches it, not necessarily the first
	Checks  []string `json:"checks,omitempty"` // the checks that fail in that storm
}

// String returns the score: "118 of 163, 72 %".
func (s StormScore) String() string {
	found := 0
	for _, r := range s.Mutants {
		if !r.Outcome.Survived() {
			found++
		}
	}
	return fmt.Sprintf("%d of %d, %.0f %%", found, len(s.Mutants), 100*float64(found)/float64(max(len(s.Mutants), 1)))
}

// Summary returns the score and the mutants that were not found, as Markdown that also reads well in a terminal.
func (s StormScore) Summary() string {
	var b strings.Builder
	fmt.Fprintf(&b, "- Found by %d storms: %v\n", s.Storms, s)
	for _, outcome := range []Outcome{Missed, Unreached} {
		var names []string
		for _, r := range s.Mutants {
			if r.Outcome == outcome {
				names = append(names, "`"+r.Name+"`")
			}
		}
		if slices.Sort(names); len(names) > 0 {
			fmt.Fprintf(&b, "- %d %s: %s\n", len(names), outcome, strings.Join(names, ", "))
		}
	}
	return b.String()
}
