package compare

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"text/tabwriter"
)

// Distributions returns a table with the median, the 90th percentile and the worst value of each measure, or "" if
// the runs measured nothing.
func Distributions(c Column) string {
	rows := rowsOf([]Column{c})
	if len(rows) == 0 {
		return ""
	}
	cells := [][]string{{fmt.Sprintf("%s, %d seeds", c.Name, len(c.Runs)), "median", "p90", "worst", "seed", ""}}
	for _, r := range rows {
		s := r.samples[0]
		worst := s.worst()
		cells = append(cells, []string{
			r.label(), s.median().String(), s.percentile(90).String(), worst.String(), fmt.Sprint(worst.seed),
			s.caveats(len(c.Runs)),
		})
	}
	return align(cells)
}

// String returns the table of the comparison, and the notes that explain it.
func (c Comparison) String() string {
	return align(c.cells()) + "\n" + strings.Join(c.notes(), "\n") + "\n"
}

// cells returns the table of the comparison, beginning with its head.
func (c Comparison) cells() [][]string {
	head := []string{"measure", c.columns[0].Name}
	for _, column := range c.columns[1:] {
		head = append(head, column.Name, "vs base")
	}
	cells := [][]string{head}
	for _, r := range c.rows {
		line := []string{r.label()}
		for i, s := range r.samples {
			line = append(line, r.formatMedian(s, len(c.columns[i].Runs)))
			if i > 0 {
				line = append(line, formatDifference(r.samples[0], s))
			}
		}
		cells = append(cells, line)
	}
	return cells
}

func (c Comparison) notes() []string {
	notes := []string{
		"Medians, with 95 % confidence intervals; less is better. ~: no evidence of a difference",
		"(sign test by seed, p > 0.05). Up to one row in 20 differs by chance.",
	}
	var samples []sample
	for _, r := range c.rows {
		samples = append(samples, r.samples...)
	}
	if slices.ContainsFunc(samples, func(s sample) bool { return s.lowerBounds() > 0 }) {
		notes = append(notes, "≥: a lower bound, since the run or a request ended first; (≥ in 2): in two runs.")
	}
	if slices.ContainsFunc(samples, func(s sample) bool { return len(s) > 0 && len(s) < minSeeds }) {
		notes = append(notes, fmt.Sprintf("An interval or a difference needs the values of at least %d seeds.", minSeeds))
	}
	return notes
}

func (r row) label() string {
	if r.zone == "" {
		return string(r.Name)
	}
	return "  in " + r.zone
}

// formatMedian formats the median of a sample from the given number of runs, with its interval.
func (r row) formatMedian(s sample, runs int) string {
	if len(s) == 0 {
		return "not measured"
	}
	text := s.median().String()
	if low, high, ok := s.interval(); ok {
		from, to := r.Unit.Format(low), "∞"
		if !math.IsInf(high, 1) {
			to = r.Unit.Format(high)
		}
		bounds := from + ", " + to
		_, unit, _ := strings.Cut(r.Unit.Format(s.median().Amount), " ")
		if suffix := " " + unit; strings.Count(bounds, suffix) == 2 { // both have the unit of the median
			bounds = strings.ReplaceAll(bounds, suffix, "")
		}
		text += " [" + bounds + "]"
	}
	return strings.TrimSpace(text + " " + s.caveats(runs))
}

// caveats says how many of the runs have the measure unless all do, and how many have only a lower bound.
func (s sample) caveats(runs int) string {
	var parts []string
	if len(s) < runs {
		parts = append(parts, fmt.Sprintf("%d of %d runs", len(s), runs))
	}
	if n := s.lowerBounds(); n > 0 {
		parts = append(parts, fmt.Sprintf("≥ in %d", n))
	}
	if len(parts) == 0 {
		return ""
	}
	return "(" + strings.Join(parts, ", ") + ")"
}

func formatDifference(base, other sample) string {
	d := differenceOf(base, other)
	if d.pairs == 0 {
		return ""
	}
	var verdict string
	change, known := d.change(base, other)
	switch {
	case !d.significant():
		verdict = "~"
	case known:
		verdict = fmt.Sprintf("%+.1f %%", 100*change)
	case d.higher > d.lower:
		verdict = "higher"
	default:
		verdict = "lower"
	}
	return fmt.Sprintf("%s (p=%.3f n=%d)", verdict, d.p(), d.pairs)
}

// align returns cells as lines with aligned columns.
func align(cells [][]string) string {
	var padded, trimmed strings.Builder
	table := tabwriter.NewWriter(&padded, 0, 0, 2, ' ', 0)
	for _, line := range cells {
		fmt.Fprintln(table, strings.Join(line, "\t"))
	}
	_ = table.Flush() // a strings.Builder does not fail
	for line := range strings.Lines(padded.String()) {
		fmt.Fprintln(&trimmed, strings.TrimRight(line, " \n"))
	}
	return trimmed.String()
}
