// Package compare summarizes the measures of many runs, and compares variants of a scenario that ran on the same seeds.
//
//   - variants.go: the variants that files and settings stand for.
//   - sample.go: quantiles and their confidence intervals; difference.go: the test of two samples.
//   - pairs.go: which runs can be compared.
//   - conclusion.go, failures.go, table.go, remarks.go: what a comparison says; text.go, page.go, csv.go: its forms of output.
//   - grid.go: variants in rows and columns, such as the single failures of a site; grid_text.go, grid_page.go: its forms of
//     output; parts.go: what a failure has hit, and the rest of the site.
//   - trial.go: one scenario on two releases; releases.go, releases_page.go: what many trials say; accepted.go: the
//     losses that were chosen on purpose.
package compare

import (
	"slices"

	"tribune/scenarios/spec/measure"
)

// A Run holds what one seed measured.
type Run struct {
	Seed   uint64
	Values []measure.Value // none if the run ended without a result
	// MissedFaults counts by kind the faults that were planned and did not strike.
	MissedFaults map[string]int
	Failed       []string // the names of the checks that it has failed
	Replay       string   // the command that repeats it
}

// A Column holds the runs of one variant.
type Column struct {
	Name string
	Runs []Run
}

// A row holds the values of one measure, in one zone or in the whole site.
type row struct {
	measure.Definition
	zone    string
	samples []sample // by column
}

// difference compares a column with the first.
func (r row) difference(column int) difference { return differenceOf(r.samples[0], r.samples[column]) }

// rowsOf returns a row for everything that any run measured.
func rowsOf(columns []Column) []row {
	var rows []row
	zones := zonesOf(columns)
	for _, d := range measure.Table() {
		for _, zone := range zones {
			r := row{Definition: d, zone: zone}
			for _, c := range columns {
				r.samples = append(r.samples, sampleOf(c.Runs, d.Name, zone))
			}
			if slices.ContainsFunc(r.samples, func(s sample) bool { return len(s) > 0 }) {
				rows = append(rows, r)
			}
		}
	}
	return rows
}

// zonesOf returns "", which stands for the whole site, and the zones of all runs.
func zonesOf(columns []Column) []string {
	zones := []string{""}
	for _, c := range columns {
		for _, run := range c.Runs {
			for _, v := range run.Values {
				if !slices.Contains(zones, v.Zone) {
					zones = append(zones, v.Zone)
				}
			}
		}
	}
	return zones
}

// A Comparison compares each column with the first.
type Comparison struct {
	columns []Column
	rows    []row
	verdict func(r row, column int) verdict
}

// New returns the comparison of columns, and reports whether any run measured anything.
func New(columns []Column) (Comparison, bool) {
	rows := rowsOf(columns)
	bySignTest := func(r row, column int) verdict { return r.difference(column).verdict() }
	return Comparison{columns, rows, bySignTest}, len(rows) > 0
}
