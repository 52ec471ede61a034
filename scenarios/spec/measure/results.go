package measure

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Results holds what one run measured.
type Results struct {
	Values []Value  // those that apply to the run, in the order of the Table; each is followed by those of the zones
	Series []Series `json:",omitempty"`
	Zones  []string `json:",omitempty"`
	// OfFirstDatacenter is set if there are further datacenters, whose members were not observed.
	OfFirstDatacenter bool `json:",omitempty"`
	// Split is set for a site with a single fault.
	Split *Split `json:",omitempty"`
}

// A Split tells the applications on the machines that a fault has hit from those of the rest of the site. It has only the
// measures that are taken by zone. Each part has the values that the site would have without the other's applications.
type Split struct {
	Machines  []string // that were hit, and have applications
	Hit, Rest []Value
}

// Label returns the name of a measure for display. It names the datacenter if a limit must do so.
func (r Results) Label(name Name) string {
	if d, _ := Lookup(name); d.OfMembers && r.OfFirstDatacenter {
		return name.In(FirstDatacenter)
	}
	return string(name)
}

// A Value is the value of a measure in one run.
type Value struct {
	Name    Name
	Zone    string  `json:",omitempty"` // empty: the whole site
	Amount  float64 // in the unit of the measure
	AtLeast bool    `json:",omitempty"` // Amount is a lower bound, as when the awaited event did not happen
	Detail  float64 `json:",omitempty"` // a second figure, if it is not 0; see Definition.Detail

	// At and Node locate the worst case or, for a count or a share, the first one. Node is empty if there is none.
	At   time.Duration `json:",omitempty"`
	Node string        `json:",omitempty"`
}

// String returns the amount with its unit, such as "12.1 s" or "≥ 5 s".
func (v Value) String() string {
	d, _ := Lookup(v.Name)
	if v.AtLeast {
		return "≥ " + d.Unit.Format(v.Amount)
	}
	return d.Unit.Format(v.Amount)
}

// Note returns the label of the amount and the second figure for display or, if the measure has neither, where the
// worst or the first case was.
func (v Value) Note() string {
	d, _ := Lookup(v.Name)
	switch {
	case d.Detail != "" && v.Detail != 0:
		detail := fmt.Sprintf(d.Detail, d.DetailUnit.Format(v.Detail))
		return strings.TrimPrefix(d.Label+"; "+detail, "; ") // there may be no label
	case d.Label != "" || v.Node == "":
		return d.Label
	case d.Unit == Seconds:
		return "longest: " + v.Where()
	}
	return "first: " + v.Where()
}

// Where returns Node and At for display, or "" if there is no node.
func (v Value) Where() string {
	if v.Node == "" {
		return ""
	}
	return fmt.Sprintf("%s at %.1f s", v.Node, v.At.Seconds())
}

// Get returns the value of a measure in a zone, or in the whole site if zone is empty. It reports whether the run
// measured that.
func (r Results) Get(name Name, zone string) (Value, bool) {
	i := slices.IndexFunc(r.Values, func(v Value) bool { return v.Name == name && v.Zone == zone })
	if i < 0 {
		return Value{}, false
	}
	return r.Values[i], true
}

// Amounts returns the amounts of a zone, or of the whole site if zone is empty.
func (r Results) Amounts(zone string) map[Name]float64 {
	amounts := map[Name]float64{}
	for _, v := range r.Values {
		if v.Zone == zone {
			amounts[v.Name] = v.Amount
		}
	}
	return amounts
}

// Lines returns the values as the lines of a table, which has a column for each zone.
func (r Results) Lines() []string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if len(r.Zones) > 0 {
		fmt.Fprintf(table, "\tsite\t%s\t\n", strings.Join(r.Zones, "\t"))
	}
	for _, v := range r.Values {
		if v.Zone != "" {
			continue
		}
		fmt.Fprintf(table, "%s\t%s\t", r.Label(v.Name), v)
		for _, zone := range r.Zones {
			if inZone, ok := r.Get(v.Name, zone); ok {
				fmt.Fprint(table, inZone)
			}
			fmt.Fprint(table, "\t")
		}
		fmt.Fprintln(table, v.Note())
	}
	_ = table.Flush() // a strings.Builder does not fail
	var lines []string
	for line := range strings.Lines(b.String()) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	return lines
}

// A Plot shows one quantity over the time of a run.
type Plot struct {
	Name  PlotName
	Title string
	Unit  Unit
}

// A PlotName identifies a Plot.
type PlotName string

// The plots.
const (
	LatencyPlot    PlotName = "latency"     // a series for writes and one for reads
	SuccessPlot    PlotName = "success"     // a series for each zone, or one for all clients
	DNSPlot        PlotName = "dns"         // likewise
	SessionPlot    PlotName = "sessions"    // likewise
	AgreementPlot  PlotName = "agreement"   // one series
	CoordinatePlot PlotName = "coordinates" // one series
)

// Plots lists the plots in the order of their display.
func Plots() []Plot {
	return []Plot{
		{LatencyPlot, "slowest successful request", Seconds},
		{SuccessPlot, "requests that succeed", Fraction},
		{DNSPlot, "DNS answers that are right", Fraction},
		{SessionPlot, "applications that have their session and its lock", Fraction},
		{AgreementPlot, "members that agree with the truth", Fraction},
		{CoordinatePlot, "median error of coordinates", Fraction},
	}
}

// A Series is one line of a plot. It has no point for an interval without data.
type Series struct {
	Plot     PlotName
	Label    string
	Interval time.Duration // between two points
	Points   []Point
}

// A Point is the amount in the interval that ends at At.
type Point struct {
	At     time.Duration
	Amount float64
}
