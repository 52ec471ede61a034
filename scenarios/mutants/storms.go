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

// Summary returns the score and the mutants that were not found, as Markdown that also reads well in a terminal.
func (s StormScore) Summary() string {
	survivors := map[Outcome][]string{}
	found := 0
	for _, r := range s.Mutants {
		if r.Outcome.Survived() {
			survivors[r.Outcome] = append(survivors[r.Outcome], "`"+r.Name+"`")
		} else {
			found++
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "- Found by %d storms: %d of %d, %.0f %%\n", s.Storms, found, len(s.Mutants),
		100*float64(found)/float64(max(len(s.Mutants), 1)))
	for _, group := range []struct {
		outcome Outcome
		title   string
	}{{Missed, "Missed"}, {Unreached, "Not reached"}} {
		if names := survivors[group.outcome]; len(names) > 0 {
			slices.Sort(names)
			fmt.Fprintf(&b, "- %s (%d): %s\n", group.title, len(names), strings.Join(names, ", "))
		}
	}
	return b.String()
}
