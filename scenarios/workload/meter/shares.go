package meter

import (
	"time"

	"tribune/scenarios/spec/measure"
)

// shareInterval is the interval of the plots of shares.
const shareInterval = time.Second

// A tally is the weight of some cases, and of those among them that have a property.
type tally struct{ all, matching float64 }

func (t tally) share() float64 { return t.matching / t.all }

// shares holds the samples of a plot that has a line for each zone: by zone, a tally for each interval of the run.
type shares map[string][]tally

func (s shares) add(zone string, at time.Duration, matches bool) {
	i := int(at / shareInterval)
	if missing := i + 1 - len(s[zone]); missing > 0 {
		s[zone] = append(s[zone], make([]tally, missing)...)
	}
	s[zone][i].all++
	if matches {
		s[zone][i].matching++
	}
}

// series returns a line for each zone, or one if there are no zones.
func (s shares) series(plot measure.PlotName, zones []string) []measure.Series {
	var all []measure.Series
	for _, zone := range append([]string{""}, zones...) {
		line := measure.Series{Plot: plot, Label: zone, Interval: shareInterval}
		if zone == "" {
			line.Label = "clients"
		}
		for i, t := range s[zone] {
			if t.all > 0 {
				line.Points = append(line.Points, measure.Point{At: time.Duration(i+1) * shareInterval, Amount: t.share()})
			}
		}
		all = append(all, line)
	}
	return all
}

// failures is a tally of failed requests or lookups, with the place of the first one.
type failures struct {
	tally
	node string
	at   time.Duration
}

// locate keeps the place of a failure, unless an earlier one is known.
func (f *failures) locate(node string, at time.Duration) {
	if f.node == "" || at < f.at {
		f.node = node
		f.at = at
	}
}

func (f failures) plus(other failures) failures {
	f.all += other.all
	f.matching += other.matching
	if other.node != "" {
		f.locate(other.node, other.at)
	}
	return f
}

func (f failures) value(name measure.Name) measure.Value {
	return measure.Value{Name: name, Amount: f.share(), At: f.at, Node: f.node}
}
