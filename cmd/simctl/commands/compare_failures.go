package commands

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/compare"
	"tribune/internal/text"
	"tribune/scenarios/plan/failures"
)

// loadFailures makes a variant of each failure at each variant of the site. only is the value of -only.
func (c *comparison) loadFailures(files []string, only string) error {
	if err := c.addFailures(files, strings.FieldsFunc(only, func(r rune) bool { return r == ',' || r == ' ' })); err != nil {
		return fmt.Errorf("%w: %w", cmdline.ErrInput, err)
	}
	return nil
}

func (c *comparison) addFailures(files, patterns []string) error {
	wanted, err := compare.SiteVariants(files, c.settings)
	if err != nil {
		return err
	}
	sites, err := readSites(wanted)
	if err != nil {
		return err
	}
	for _, pattern := range patterns {
		if err := failures.CheckPattern(pattern, sites); err != nil {
			return fmt.Errorf("-only %s: %w", pattern, err)
		}
	}
	timeline, err := failures.NewTimeline(sites, c.duration)
	if err != nil {
		return err
	}
	var names []string
	var notes [][]string
	for i, site := range sites {
		selected, leftOut := site.Select(patterns)
		for _, f := range selected {
			if err := c.addFailure(wanted[i], site, f, timeline); err != nil {
				return err
			}
		}
		names = append(names, wanted[i].Name)
		notes = append(notes, siteNotes(site, leftOut))
	}
	c.variants = byRow(c.variants)
	c.remarks = append(mergeNotes(names, notes),
		fmt.Sprintf("timing each failure begins at %g s, and lasts %g s", timeline.Begin.Seconds(), timeline.Length().Seconds()))
	return nil
}

// byRow returns the variants row by row, so that an interruption leaves whole rows.
func byRow(variants []*variant) []*variant {
	position := map[string]int{} // of the first variant of each row
	for i, v := range slices.Backward(variants) {
		position[v.Row] = i
	}
	return slices.SortedStableFunc(slices.Values(variants), func(a, b *variant) int { return position[a.Row] - position[b.Row] })
}

// readSites reads the site of each variant, and replaces the name of a built-in scenario by that of its file.
func readSites(variants []compare.Variant) (sites []failures.Site, err error) {
	for i, v := range variants {
		file, content, err := cmdline.ReadScenario(v.File)
		if err != nil {
			return nil, err
		}
		variants[i].File = file
		site, err := failures.NewSite(file, content, v.Settings)
		if err != nil && len(v.Settings) > 0 {
			err = fmt.Errorf("%w (with %s)", err, strings.Join(cmdline.SetOptions(v.Settings), " "))
		}
		if err != nil {
			return nil, err
		}
		sites = append(sites, site)
	}
	return sites, nil
}

// addFailure adds the variant in which one variant of the site has a failure.
func (c *comparison) addFailure(ofSite compare.Variant, site failures.Site, f failures.Failure, t failures.Timeline) error {
	scenario, settings, err := site.With(f, t)
	if err != nil {
		return err
	}
	limits, err := site.Scenario.Limits.Parse()
	if err != nil {
		return err
	}
	v := &variant{options: c.runOptions, scenario: scenario, failure: &f, limits: limits}
	v.Variant = compare.Variant{
		Name: strings.TrimSpace(f.ID() + " " + ofSite.Name), File: ofSite.File, Settings: settings, Row: f.Name, Column: ofSite.Name,
	}
	v.options.settings = settings
	v.options.duration = 0 // the settings have it
	c.variants = append(c.variants, v)
	return nil
}

func siteNotes(site failures.Site, leftOut []string) (notes []string) {
	if len(leftOut) > 0 {
		notes = append(notes, "left out: "+strings.Join(leftOut, "; "))
	}
	if !site.Scenario.IsSite() {
		notes = append(notes, "the figures are those of all KV clients together, which also ask a failed server; "+
			"for applications with locks and lookups, set topology.agents")
	}
	return notes
}

func (c *comparison) isOfFailures() bool { return c.variants[0].failure != nil }

// size says how many variants there are.
func (c *comparison) size() string {
	if !c.isOfFailures() {
		return text.Count(len(c.variants), "variant")
	}
	rows := map[string]bool{}
	for _, v := range c.variants {
		rows[v.Row] = true
	}
	if n := len(c.firstOfColumns()); n > 1 {
		return fmt.Sprintf("%s in %d variants", text.Count(len(rows), "failure"), n)
	}
	return text.Count(len(rows), "failure")
}

// notes returns the remarks from before the runs, and the notes on the scenarios. One failure stands for its column.
func (c *comparison) notes() []string {
	if !c.isOfFailures() {
		return variantNotes(c.variants)
	}
	return slices.Concat(c.remarks, variantNotes(c.firstOfColumns()))
}

// firstOfColumns returns a copy of the first variant in each column, with the column's name.
func (c *comparison) firstOfColumns() (first []*variant) {
	for _, v := range c.variants {
		if !slices.ContainsFunc(first, func(other *variant) bool { return other.Column == v.Column }) {
			renamed := *v
			renamed.Name = v.Column
			first = append(first, &renamed)
		}
	}
	return first
}

// printGrid prints and returns the grid of the cells. It returns nil if they have no rows, or no runs.
func (c *comparison) printGrid(cells []compare.Cell, remarks []string) *compare.Grid {
	hasRuns := slices.ContainsFunc(cells, func(cell compare.Cell) bool { return len(cell.Current.Runs) > 0 })
	if cells[0].Row == "" || !hasRuns {
		return nil
	}
	newGrid := compare.NewGrid
	if c.isOfFailures() {
		newGrid = compare.NewFailureTable
	}
	grid := newGrid(cells, c.from)
	c.printf("\n%s", grid.Text(remarks, columns, c.screenWidth()))
	return &grid
}

// screenWidth returns how wide a table may be: as wide as the terminal, or in a file as a wide one.
func (c *Console) screenWidth() int {
	const wide = 132
	if f, isFile := c.Out.(*os.File); isFile {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return max(width, columns)
		}
	}
	return wide
}
