package compare

import (
	"embed"
	"errors"
	"html/template"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"tribune/evaluate/paper"
	"tribune/internal/text"
	"tribune/scenarios/spec/measure"
)

//go:embed *.html
var templates embed.FS

// Write writes the page, its plots and the CSV files into a directory. The page begins as Text does,
// and names the command that made the comparison.
func (c Comparison) Write(dir, command string, remarks []string) error {
	summary, err := c.summary(remarks)
	if err != nil {
		return err
	}
	table := c.paperTable("table", "Each variant against the first")
	table.Note = c.legend()
	report := paper.Report{Title: "Comparison of variants", Abstract: summary, Command: command}
	report.Sections = []paper.Section{{Name: "result", Title: "All measures", Tables: []paper.Table{table}}}
	plots := paper.Section{Name: "plots", Title: "Distributions"}
	for _, d := range measure.Table() {
		rows := slices.DeleteFunc(slices.Clone(c.rows), func(r row) bool { return r.Name != d.Name })
		if largest(rows) > 0 {
			plots.Figures = append(plots.Figures, c.figure(d, rows))
		}
	}
	report.Sections = append(report.Sections, plots)
	return writeReport(dir, report, c.runRecords(), c.summaryRecords())
}

// writeReport writes a page and the records of its runs, in place of an earlier comparison.
func writeReport(dir string, report paper.Report, runs, summaries [][]string) error {
	if err := removeEarlier(dir); err != nil {
		return err
	}
	if err := report.Write(dir); err != nil {
		return err
	}
	return errors.Join(writeCSV(filepath.Join(dir, "runs.csv"), runs), writeCSV(filepath.Join(dir, "summary.csv"), summaries))
}

// removeEarlier removes the plots and tables of an earlier comparison, which must not pass for those of this one.
func removeEarlier(dir string) error {
	var measures []string
	for _, d := range measure.Table() {
		measures = append(measures, string(d.Name))
	}
	ownFile := regexp.MustCompile(`^((trial|row)-\d+-)?((` + strings.Join(measures, "|") + `)\.svg|table\.(csv|json))$`)
	files, _ := os.ReadDir(dir) // it need not exist yet
	for _, file := range files {
		if !ownFile.MatchString(file.Name()) {
			continue
		}
		if err := os.Remove(filepath.Join(dir, file.Name())); err != nil {
			return err
		}
	}
	return nil
}

// section returns the table of all measures, with a plot of those that have a row of interest.
func (c Comparison) section(name, title string, isOfInterest func(row) bool) paper.Section {
	table := c.paperTable(name+"-table", "All measures, over "+text.Count(len(c.columns[0].Runs), "seed"))
	section := paper.Section{Name: name, Title: title, Tables: []paper.Table{table}}
	for _, rows := range c.byMeasure() {
		if slices.ContainsFunc(rows, isOfInterest) {
			figure := c.figure(rows[0].Definition, rows)
			figure.Name = name + "-" + figure.Name
			section.Figures = append(section.Figures, figure)
		}
	}
	return section
}

// differs reports whether some column of a row is better or worse than the first.
func (c Comparison) differs(r row) bool {
	for column := range c.columns {
		if c.verdict(r, column) != noEvidence {
			return true
		}
	}
	return false
}

func (c Comparison) paperTable(name, title string) paper.Table {
	table := paper.Table{Name: name, Title: title, Head: c.head(c.name)}
	for i, l := range c.lines() {
		table.Rows = append(table.Rows, l.cells)
		if l.differs {
			table.Marked = append(table.Marked, i)
		}
	}
	return table
}

// summary returns the beginning of the page.
func (c Comparison) summary(remarks []string) (template.HTML, error) {
	t, err := template.ParseFS(templates, "summary.html", "remarks.html")
	if err != nil {
		return "", err
	}
	failures, others := parseRemarks(remarks)
	var b strings.Builder
	err = t.Execute(&b, struct {
		Conclusions       []conclusion
		Failures, Remarks []remark
	}{c.conclusions(), failures, others})
	return template.HTML(b.String()), err
}

// largest returns the largest amount in rows, or 0.
func largest(rows []row) float64 {
	amount := 0.0
	for _, r := range rows {
		for _, o := range slices.Concat(r.samples...) {
			amount = max(amount, o.Amount)
		}
	}
	return amount
}

// axisUnit returns the unit of an axis that reaches up to an amount, and the factor that converts amounts to it.
func axisUnit(u measure.Unit, largest float64) (name string, factor float64) {
	switch {
	case u == measure.Fraction:
		return "%", 100
	case u == measure.Seconds && largest < 1:
		return "milliseconds", 1000
	}
	return string(u), 1
}

// plotName returns the name of a column, or its number if the name would leave too little room for the plot.
func (c Comparison) plotName(i int) string {
	const maxLength = 50
	if name := c.columns[i].Name; len(name) <= maxLength {
		return name
	}
	return number(i)
}

// figure plots the rows of one measure: for each zone and variant the median, and below it the runs.
func (c Comparison) figure(d measure.Definition, rows []row) paper.Figure {
	const (
		blue, red, grey = 0, 1, 6 // in the palette of package paper
		offset          = 0.15    // from the middle of a row
	)
	unit, factor := axisUnit(d.Unit, largest(rows))
	f := paper.Figure{
		Name: string(d.Name), Title: string(d.Name), Caption: "Shows " + d.Meaning + ".",
		X: string(d.Name) + " (" + unit + ")", FromZero: true,
	}
	medians := paper.Line{Name: "median, with its 95 % confidence interval", Colour: blue}
	exact := paper.Line{Name: "a run", Colour: grey}
	bounds := paper.Line{Name: "a run with at least this value", Colour: red}
	for _, r := range rows {
		for i, s := range r.samples {
			y := float64(len(f.Rows))
			f.Rows = append(f.Rows, strings.TrimPrefix(r.zone+": "+c.plotName(i), ": "))
			for _, o := range s {
				line := &exact
				if o.AtLeast {
					line = &bounds
				}
				line.X = append(line.X, factor*o.Amount)
				line.Y = append(line.Y, y+offset)
			}
			if low, high, ok := s.interval(); ok && !math.IsInf(high, 1) {
				medians.Add(factor*s.median().Amount, y-offset, factor*low, factor*high)
			}
		}
	}
	f.Lines = slices.DeleteFunc([]paper.Line{medians, exact, bounds}, func(l paper.Line) bool { return len(l.X) == 0 })
	return f
}
