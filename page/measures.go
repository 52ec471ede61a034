package page

// Measures holds what a run measured: a table, and plots that share the timeline's axis.
type Measures struct {
	Zones []string  `json:"zones,omitempty"`
	Rows  []Measure `json:"rows,omitempty"`
	Plots []Plot    `json:"plots,omitempty"`
}

// A Measure is a row of the table.
type Measure struct {
	Name   string   `json:"name"`
	Means  string   `json:"means"`
	Values []string `json:"values"` // of the whole run, then of each zone; empty where there is none
	Note   string   `json:"note"`
}

// A Plot shows a quantity over time.
type Plot struct {
	Title string `json:"title"`
	Unit  string `json:"unit"` // "seconds", which get a logarithmic axis, or "fraction"
	Lines []Line `json:"lines"`
}

// A Line is a line of a plot. Each amount holds for the Interval before its time; elsewhere the line has a gap.
type Line struct {
	Label    string    `json:"label"`
	Interval int64     `json:"interval"`
	Times    []int64   `json:"times"`
	Amounts  []float64 `json:"amounts"` // indexed like Times
}
