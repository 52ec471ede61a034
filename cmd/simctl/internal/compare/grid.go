package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tribune/internal/text"
	"tribune/scenarios/spec/measure"
)

// A Cell holds the runs of the variant in one row and column of a Grid.
type Cell struct {
	Trial // without Earlier, unless the grid has a revision
	// Limits are those of a site with a single failure. They apply to the rest of the site.
	Limits []measure.Limit
}

// A Grid shows variants in rows and columns, and compares only those of one row with each other.
type Grid struct {
	revision   string // with which each cell is compared, or ""
	ofFailures bool   // each row is a single failure, and the runs have the values of their Parts

	columns    []string
	rows       []gridRow
	quantities []quantity
}

type gridRow struct {
	name  string
	cells []Cell // by column; without runs where the row does not apply
}

// A quantity is a measure in a zone or a part of the site, or in the whole site if zone is empty.
type quantity struct {
	name measure.Name
	zone string
}

// NewGrid returns a grid of medians. It shows the main measures, and those that differ within a row or from the revision,
// which may be "".
func NewGrid(cells []Cell, revision string) Grid {
	g := arrange(cells, revision)
	differs := map[quantity]bool{}
	var all []quantity
	for _, r := range g.rows {
		for _, measured := range rowsOf(r.runs()) {
			q := quantity{measured.Name, measured.zone}
			all = append(all, q)
			for column := range r.cells {
				differs[q] = differs[q] || g.verdict(r, column, q) != noEvidence
			}
		}
	}
	for _, d := range measure.Table() {
		site := quantity{name: d.Name}
		if differs[site] || slices.Contains(MainMeasures(), d.Name) {
			g.show(site)
		}
		for _, q := range all {
			if q.name == d.Name && differs[q] && !differs[site] { // otherwise the whole site stands for its zones
				g.show(q)
			}
		}
	}
	return g
}

// NewFailureTable returns a grid with the worst values of single failures, the worst failure first. It shows the main
// measures, and those with a limit. The revision may be "".
func NewFailureTable(cells []Cell, revision string) Grid {
	g := arrange(cells, revision)
	g.ofFailures = true
	for _, name := range MainMeasures() {
		g.show(quantity{name, restOfSite})
	}
	for _, limit := range g.limits() {
		g.show(boundedBy(limit))
	}
	g.show(quantity{measure.WriteOutage, failedPart})
	slices.SortStableFunc(g.rows, func(a, b gridRow) int { return slices.Compare(g.severity(b), g.severity(a)) })
	return g
}

// arrange puts the cells that have runs into their rows and columns.
func arrange(cells []Cell, revision string) Grid {
	g := Grid{revision: revision}
	cells = slices.DeleteFunc(slices.Clone(cells), func(c Cell) bool { return len(c.Current.Runs) == 0 })
	for _, c := range cells {
		if !slices.Contains(g.columns, c.Column) {
			g.columns = append(g.columns, c.Column)
		}
	}
	for _, c := range cells {
		i := slices.IndexFunc(g.rows, func(r gridRow) bool { return r.name == c.Row })
		if i < 0 {
			i = len(g.rows)
			g.rows = append(g.rows, gridRow{c.Row, make([]Cell, len(g.columns))})
		}
		g.rows[i].cells[slices.Index(g.columns, c.Column)] = c
	}
	return g
}

// show adds a quantity to the table, if any run has measured it.
func (g *Grid) show(q quantity) {
	if !slices.Contains(g.quantities, q) && g.hasMeasured(q) {
		g.quantities = append(g.quantities, q)
	}
}

func (g Grid) hasMeasured(q quantity) bool {
	return slices.ContainsFunc(g.cells(), func(c Cell) bool { return len(sampleOf(c.Current.Runs, q.name, q.zone)) > 0 })
}

func (g Grid) cells() (all []Cell) {
	for _, r := range g.rows {
		all = append(all, r.cells...)
	}
	return all
}

// limits returns the distinct limits of all cells.
func (g Grid) limits() (all []measure.Limit) {
	for _, c := range g.cells() {
		for _, limit := range c.Limits {
			if !slices.Contains(all, limit) {
				all = append(all, limit)
			}
		}
	}
	return all
}

func boundedBy(limit measure.Limit) quantity { return quantity{limit.Name, restOf(limit.Zone)} }

// runs returns the runs of this build, by column.
func (r gridRow) runs() (columns []Column) {
	for _, c := range r.cells {
		columns = append(columns, c.Current)
	}
	return columns
}

// failedChecks returns the checks that runs of this build have failed, each with its first such run.
func (r gridRow) failedChecks() (checks []string, examples []Run) {
	for _, c := range r.cells {
		for _, run := range c.Current.Runs {
			for _, check := range run.Failed {
				if !slices.Contains(checks, check) {
					checks = append(checks, check)
					examples = append(examples, run)
				}
			}
		}
	}
	return checks, examples
}

// A figure is what the table shows of a quantity in a cell, for one release.
type figure struct {
	measure.Value
	measured bool
	run      Run // that has the value; for a median of an even count, the lower of the two in the middle

	// Only a figure of this build has these.
	overLimit bool
	undecided bool // it is a lower bound, and within its limit
	verdict   verdict
}

// figures returns the figure of the revision, if there is one, and then that of this build.
func (g Grid) figures(r gridRow, column int, q quantity) []figure {
	c := r.cells[column]
	current := g.figureOf(c.Current.Runs, q)
	current.verdict = g.verdict(r, column, q)
	for _, limit := range c.Limits {
		if boundedBy(limit) == q && current.measured {
			current.overLimit = current.Amount > limit.Max
			current.undecided = !current.overLimit && current.AtLeast
		}
	}
	if g.revision == "" {
		return []figure{current}
	}
	return []figure{g.figureOf(c.Earlier.Runs, q), current}
}

func (g Grid) figureOf(runs []Run, q quantity) figure {
	s := sampleOf(runs, q.name, q.zone)
	if len(s) == 0 {
		return figure{}
	}
	value, seed := s.median(), s.percentile(50).seed
	if g.ofFailures {
		value, seed = s.worst().Value, s.worst().seed
	}
	run := runs[slices.IndexFunc(runs, func(r Run) bool { return r.Seed == seed })]
	return figure{Value: value, measured: true, run: run}
}

// verdict compares a cell with its revision or, if there is none, with the first cell of its row.
func (g Grid) verdict(r gridRow, column int, q quantity) verdict {
	c := r.cells[column]
	base := r.cells[0].Current
	if g.revision != "" {
		base = c.Earlier
	}
	d, _ := measure.Lookup(q.name)
	both := row{d, q.zone, []sample{sampleOf(base.Runs, q.name, q.zone), sampleOf(c.Current.Runs, q.name, q.zone)}}
	if g.revision != "" {
		return c.verdict(both)
	}
	return both.difference(1).verdict()
}

// figuresOf returns the figures of a quantity in all cells of a row.
func (g Grid) figuresOf(r gridRow, q quantity) (all []figure) {
	for column := range r.cells {
		all = append(all, g.figures(r, column, q)...)
	}
	return all
}

// hasFigure reports whether some figure of a row has a property.
func (g Grid) hasFigure(r gridRow, has func(figure) bool) bool {
	return slices.ContainsFunc(g.quantities, func(q quantity) bool { return slices.ContainsFunc(g.figuresOf(r, q), has) })
}

func isOverLimit(f figure) bool { return f.overLimit }

func (r gridRow) hasFailed() bool {
	checks, _ := r.failedChecks()
	return len(checks) > 0
}

// severity returns the numbers by which failures are sorted: whether the row fails a check, whether it exceeds a limit, and
// then its highest amount of each quantity.
func (g Grid) severity(r gridRow) []float64 {
	numbers := make([]float64, 2)
	if r.hasFailed() {
		numbers[0] = 1
	}
	if g.hasFigure(r, isOverLimit) {
		numbers[1] = 1
	}
	for _, q := range g.quantities {
		highest := slices.MaxFunc(g.figuresOf(r, q), func(a, b figure) int { return cmp.Compare(a.Amount, b.Amount) }).Amount
		if highest < negligiblePause && q.name == measure.WriteOutage {
			highest = 0 // so that the next quantities decide
		}
		numbers = append(numbers, highest)
	}
	return numbers
}

// negligiblePause is the least pause of writes, in seconds, that the table does not round to 0.
const negligiblePause = 0.05

func (g Grid) countRows(has func(gridRow) bool) int {
	n := 0
	for _, r := range g.rows {
		if has(r) {
			n++
		}
	}
	return n
}

func (g Grid) rowsWith(has func(figure) bool) int {
	return g.countRows(func(r gridRow) bool { return g.hasFigure(r, has) })
}

// unmeasuredLimits returns the limits that have nothing to bound in any run.
func (g Grid) unmeasuredLimits() []measure.Limit {
	return slices.DeleteFunc(g.limits(), func(l measure.Limit) bool { return g.hasMeasured(boundedBy(l)) })
}

// OK reports whether all runs of this build have passed their checks, and each limit was measured and holds.
func (g Grid) OK() bool {
	return g.countRows(gridRow.hasFailed) == 0 && g.rowsWith(isOverLimit) == 0 && len(g.unmeasuredLimits()) == 0
}

// headline returns the conclusion of a table of failures, and "" for other grids.
func (g Grid) headline() string {
	if !g.ofFailures {
		return ""
	}
	limits := "The file has no limits, such as limits: {write_outage: 10s}."
	if len(g.limits()) > 0 {
		limits = fmt.Sprintf("A limit is exceeded in %d.", g.rowsWith(isOverLimit))
	}
	checks := "All checks hold in " + text.Count(len(g.rows), "failure")
	if n := g.countRows(gridRow.hasFailed); n > 0 {
		checks = fmt.Sprintf("A check FAILS in %d of %s", n, text.Count(len(g.rows), "failure"))
	}
	return checks + ". " + limits
}

// remarks returns what the table does not show: limits that decide nothing, and seeds that cannot be compared.
func (g Grid) remarks() (all []string) {
	for _, limit := range g.unmeasuredLimits() {
		all = append(all, fmt.Sprintf("FAILED %s has a limit but was not measured in the rest of the site: it needs %s",
			limit.Key(), limit.Needs))
	}
	if n := g.rowsWith(func(f figure) bool { return f.undecided }); n > 0 {
		all = append(all, fmt.Sprintf("WARNING a limit is undecided in %s, since only a lower bound is within it", text.Count(n, "failure")))
	}
	if g.revision != "" || g.ofFailures { // Releases, or the warnings of the runs, say which faults were missed
		return all
	}
	for _, r := range g.rows {
		for _, c := range r.cells[1:] {
			if caveats := describeMissedFaults(r.cells[0].Current, c.Current); len(caveats) > 0 {
				all = append(all, fmt.Sprintf("WARNING %s: %s", c.Name, strings.Join(caveats, " ")))
			}
		}
	}
	return all
}

// legend returns the sentences below the table.
func (g Grid) legend() string {
	seeds := 0
	for _, c := range g.cells() {
		seeds = max(seeds, len(c.Current.Runs))
	}
	var sentences []string
	switch {
	case !g.ofFailures:
		sentences = append(sentences, "Medians; less is better. The page has all measures.")
	case seeds == 1:
		sentences = append(sentences, "One seed; for the worst of five, give -seeds 1..5.")
	default:
		sentences = append(sentences, "Each figure is that of the worst seed.")
	}
	if g.revision != "" {
		sentences = append(sentences, "Each cell has "+g.revision+arrow+"this build.")
	}
	if g.rowsWith(isOverLimit) > 0 {
		sentences = append(sentences, "A figure with "+overLimitMark+" exceeds a limit.")
	}
	marks := worseMark + " is worse and " + betterMark + " better"
	switch {
	case g.rowsWith(func(f figure) bool { return f.verdict != noEvidence }) == 0:
	case g.revision != "":
		sentences = append(sentences, marks+", as confirmed by fresh seeds.")
	default:
		sentences = append(sentences, marks+" than the first column (sign test, p ≤ 0.05; up to one in 20 differs by chance).")
	}
	if !g.ofFailures && g.revision == "" && seeds < minSeeds {
		sentences = append(sentences, fmt.Sprintf("It takes %d seeds to call a variant better or worse.", minSeeds))
	}
	if g.rowsWith(func(f figure) bool { return f.AtLeast }) > 0 {
		sentences = append(sentences, "≥ marks a lower bound.")
	}
	if g.ofFailures && g.rowsWith(func(f figure) bool { return !f.measured }) > 0 {
		sentences = append(sentences, "A dash means that no application was running there.")
	}
	return strings.Join(sentences, " ")
}
