package paper

import (
	"strings"
	"testing"

	"gonum.org/v1/plot"
)

func TestAxesEndAtRoundValues(t *testing.T) {
	for _, c := range []struct {
		low, high float64
		log       bool
		want      string // the tick labels; "-" for an unlabeled tick
	}{
		{0, 1, false, "0.0 0.2 0.4 0.6 0.8 1.0"},
		{4, 24, false, "0 5 10 15 20 25"},
		{.13, .38, false, "0.10 0.15 0.20 0.25 0.30 0.35 0.40"},
		{-3, 1200, false, "-200 0 200 400 600 800 1000 1200"},
		{0, 0, false, "0.0 0.2 0.4 0.6 0.8 1.0"},
		{.3, 3, true, "0.2 0.5 1 2 5"},
		{1, 1, true, "1 2"},
		{30, 5000, true, "20 50 100 200 500 1000 2000 5000"},
		{1e-5, .9, true, "0.00001 - - 0.0001 - - 0.001 - - 0.01 - - 0.1 - - 1"},
	} {
		a := plot.New().X
		a.Min, a.Max = c.low, c.high
		if c.log {
			roundLogAxis(&a)
		} else {
			roundAxis(&a)
		}
		var labels []string
		ticks := a.Tick.Marker.Ticks(a.Min, a.Max)
		for _, tick := range ticks {
			if tick.Label == "" {
				tick.Label = "-"
			}
			labels = append(labels, tick.Label)
		}
		if got := strings.Join(labels, " "); got != c.want {
			t.Errorf("rounding the axis %v to %v (log: %t): ticks = %s, want %s", c.low, c.high, c.log, got, c.want)
		}
		if a.Min != ticks[0].Value || a.Max != ticks[len(ticks)-1].Value || a.Min > c.low || a.Max < c.high {
			t.Errorf("rounding the axis %v to %v (log: %t) = %v to %v, want it to cover the range and end at ticks",
				c.low, c.high, c.log, a.Min, a.Max)
		}
	}
}
