package meter

import (
	"slices"
	"time"

	"gonum.org/v1/gonum/floats"

	"tribune/internal/quantile"
	"tribune/linearizability/spread"
	"tribune/scenarios/spec/measure"
)

// CoordinateInterval is the interval at which a meter expects calls of SetEstimates.
const CoordinateInterval = 2 * time.Second

// An Estimate is the round-trip time from a member to another one, as their coordinates predict it.
type Estimate struct {
	Member          int
	Predicted, True time.Duration
}

// SetEstimates records the error of the coordinates. The last call with any estimates before the end of the fault phase
// gives coordinate_error. At that end all slow links become fast, and the run does not wait for the coordinates to follow.
func (m *Meter) SetEstimates(now time.Duration, estimates []Estimate) {
	if len(estimates) == 0 {
		return
	}
	absolute := make([]time.Duration, len(estimates))
	relative := make([]float64, len(estimates))
	for i, e := range estimates {
		absolute[i] = (e.Predicted - e.True).Abs()
		relative[i] = absolute[i].Seconds() / e.True.Seconds()
	}
	worst := estimates[floats.MaxIdx(relative)]
	slices.Sort(relative)
	m.coordinates = append(m.coordinates, measure.Value{
		Name:   measure.CoordinateError,
		Amount: quantile.Median(relative),
		Detail: spread.Of(absolute).P50.Seconds(),
		At:     now,
		Node:   m.members[worst.Member].Name,
	})
}

func (m *Meter) measureCoordinates() {
	for i, v := range m.coordinates {
		if v.At < m.healed || i == 0 { // a fault phase may be too short for a sample
			m.set(v)
		}
	}
}

func (m *Meter) coordinateSeries() measure.Series {
	series := measure.Series{Plot: measure.CoordinatePlot, Label: "members", Interval: CoordinateInterval}
	for _, v := range m.coordinates {
		series.Points = append(series.Points, measure.Point{At: v.At, Amount: v.Amount})
	}
	return series
}
