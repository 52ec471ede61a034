package report

import (
	"tribune/page"
	"tribune/scenarios/spec/measure"
)

// pageMeasures returns the table and the plots of a run's page.
func pageMeasures(r measure.Results) page.Measures {
	m := page.Measures{Zones: r.Zones}
	for _, d := range measure.Table() {
		v, ok := r.Get(d.Name, "")
		if !ok {
			continue
		}
		row := page.Measure{Name: r.Label(d.Name), Means: d.Meaning, Values: []string{v.String()}, Note: v.Note()}
		for _, zone := range r.Zones {
			cell := ""
			if inZone, ok := r.Get(d.Name, zone); ok {
				cell = inZone.String()
			}
			row.Values = append(row.Values, cell)
		}
		m.Rows = append(m.Rows, row)
	}
	for _, p := range measure.Plots() {
		plot := page.Plot{Title: p.Title, Unit: string(p.Unit)}
		for _, s := range r.Series {
			if s.Plot == p.Name && len(s.Points) > 0 {
				plot.Lines = append(plot.Lines, pageLine(s))
			}
		}
		if len(plot.Lines) > 0 {
			m.Plots = append(m.Plots, plot)
		}
	}
	return m
}

func pageLine(s measure.Series) page.Line {
	line := page.Line{Label: s.Label, Interval: int64(s.Interval)}
	for _, p := range s.Points {
		line.Times = append(line.Times, int64(p.At))
		line.Amounts = append(line.Amounts, p.Amount)
	}
	return line
}
