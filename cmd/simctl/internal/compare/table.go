package compare

import (
	"fmt"
	"slices"
	"strings"
)

// A line is a line of the table of a comparison.
type line struct {
	cells   []string // a label, and a cell for each column
	differs bool     // some variant differs from the first
}

// lines returns the body of the table: the failed runs, and the medians, each with the verdict of its variant against
// the first.
func (c Comparison) lines() []line {
	all := c.failureLines()
	for _, r := range c.rows {
		medians := line{cells: []string{r.label()}}
		counts := line{cells: []string{"    runs with a value"}}
		incomplete := false
		for i, s := range r.samples {
			runs := len(c.columns[i].Runs)
			counts.cells = append(counts.cells, fmt.Sprintf("%d of %d", len(s), runs))
			if len(s) == 0 {
				medians.cells = append(medians.cells, "not measured")
				medians.differs = true // some variant has a value, or there would be no row
				continue
			}
			incomplete = incomplete || len(s) < runs
			cell := s.median().String()
			if v := c.verdict(r, i); v != noEvidence {
				cell += " (" + string(v) + ")"
				medians.differs = true
			}
			medians.cells = append(medians.cells, cell)
		}
		all = append(all, medians)
		if incomplete {
			all = append(all, counts)
		}
	}
	return all
}

// head returns the head of the table, with the given name for each column.
func (c Comparison) head(name func(column int) string) []string {
	head := []string{"median"}
	for i := range c.columns {
		head = append(head, name(i))
	}
	return head
}

func (c Comparison) name(column int) string { return c.columns[column].Name }

// number returns what a column is called where its name is too long.
func number(column int) string { return fmt.Sprint("variant ", column+1) }

const lowerBoundLegend = "≥ marks a lower bound: a run or a request ended before the awaited event."

// legend returns the sentences below the table.
func (c Comparison) legend() string {
	sentences := []string{
		"Less is better. A variant is called better or worse than the first if it is so in more seeds than chance " +
			"explains (sign test, p ≤ 0.05), and mostly by more than 5 %. Even so, up to one row in 20 differs by chance.",
	}
	isLowerBound := func(s sample) bool { return len(s) > 0 && s.median().AtLeast }
	if slices.ContainsFunc(c.rows, func(r row) bool { return slices.ContainsFunc(r.samples, isLowerBound) }) {
		sentences = append(sentences, lowerBoundLegend)
	}
	return strings.Join(sentences, " ")
}

func (r row) label() string {
	if r.zone == "" {
		return string(r.Name)
	}
	return "  in " + r.zone
}
