package page

import "tribune/sim/likelihood"

// Likelihood shows how likely the run's failure was over time.
type Likelihood struct {
	Summary string            `json:"summary"`
	Points  []LikelihoodPoint `json:"points"`         // sorted by time
	Rise    *Window           `json:"rise,omitempty"` // the interval in which the failure became likely
}

// LikelihoodPoint is the failure rate of the runs that branch from one moment, with the 95 % confidence
// interval for the probability of the failure.
type LikelihoodPoint struct {
	At     int64   `json:"at"`
	Failed int     `json:"failed"`
	Runs   int     `json:"runs"`
	Low    float64 `json:"low"`
	High   float64 `json:"high"`
}

// likelihoodOf converts a curve; it returns nil for an empty one.
func likelihoodOf(c likelihood.Curve) *Likelihood {
	if len(c) == 0 {
		return nil
	}
	l := &Likelihood{Summary: c.Summary()}
	for _, p := range c {
		low, high := p.Interval()
		l.Points = append(l.Points, LikelihoodPoint{int64(p.At), p.Failed, p.Runs, low, high})
	}
	if from, to, ok := c.Rise(); ok {
		l.Rise = &Window{int64(from.At), int64(to.At), "the failure became likely"}
	}
	return l
}
