package signtest

import (
	"math"
	"testing"
)

func TestRanks(t *testing.T) {
	for _, c := range []struct {
		differences []float64
		lead, p     float64
	}{
		{nil, 0, 1},
		{[]float64{1, 2, -30}, 0, 1},
		{[]float64{1, 2, 3, 4, 5}, 5, 2.0 / 32},
		{[]float64{1, -2, -3, -4}, -3.2, 4.0 / 16},
		{[]float64{7, 7, 7, 7, 7, -7}, 4, P(5, 1)}, // equal sizes leave the sign test
	} {
		r := Rank(c.differences)
		if r.Lead() != c.lead || math.Abs(r.P()-c.p) > 1e-9 {
			t.Errorf("Rank(%v) has Lead() = %v and P() = %v, want %v and %v", c.differences, r.Lead(), r.P(), c.lead, c.p)
		}
	}
}

func TestApproximationIsClose(t *testing.T) {
	var differences []float64
	for i := range maxExact {
		differences = append(differences, float64(i)-19.25)
	}
	r := Rank(differences)
	if got, want := r.approximateP(), r.P(); math.Abs(got-want) > want/10 {
		t.Errorf("approximateP() = %v, want about %v", got, want)
	}
}
