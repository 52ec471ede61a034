package compare

import (
	"fmt"
	"slices"

	"tribune/internal/text"
)

// Failures returns a phrase such as "linearizable in 6 of 10 seeds" for the checks that the runs have failed, or "".
func (c Column) Failures() string {
	var checks []string
	seeds := map[string]int{} // by check
	for _, run := range c.Runs {
		for _, check := range run.Failed {
			if seeds[check] == 0 {
				checks = append(checks, check)
			}
			seeds[check]++
		}
	}
	if len(checks) == 0 {
		return ""
	}
	var phrases []string
	for _, check := range checks {
		phrases = append(phrases, fmt.Sprintf("%s in %d of %s", check, seeds[check], text.Count(len(c.Runs), "seed")))
	}
	return enumerate(phrases)
}

// describeFailures returns a sentence on each of the variants that has failed a check.
func describeFailures(columns ...Column) []string {
	var sentences []string
	for _, c := range columns {
		if failures := c.Failures(); failures != "" {
			sentences = append(sentences, fmt.Sprintf("%s FAILS %s, whatever its measures say.", c.Name, failures))
		}
	}
	return sentences
}

// failureLines returns the line of the table that counts failed runs, if there are any.
func (c Comparison) failureLines() []line {
	counts := line{cells: []string{"failed runs"}}
	for _, column := range c.columns {
		failed := slices.DeleteFunc(slices.Clone(column.Runs), func(r Run) bool { return len(r.Failed) == 0 })
		counts.cells = append(counts.cells, fmt.Sprintf("%d of %d", len(failed), len(column.Runs)))
		counts.differs = counts.differs || len(failed) > 0
	}
	if !counts.differs {
		return nil
	}
	return []line{counts}
}
