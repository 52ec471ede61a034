package quantile_test

import (
	"math"
	"testing"

	"tribune/internal/quantile"
)

func TestOf(t *testing.T) {
	ten := []float64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}
	for _, c := range []struct {
		p      float64
		sorted []float64
		want   float64
	}{
		{0.5, []float64{7}, 7},
		{0.5, []float64{48.2, 58.2, 59.2}, 58.2},
		{0.5, []float64{1, 2, 4, 100}, 3},
		{0.5, []float64{1, math.Inf(1)}, math.Inf(1)},
		{0.5, ten, 5.5},
		{0, ten, 1},
		{0.25, ten, 3},
		{0.9, ten, 9},
		{0.99, ten, 10},
		{1, ten, 10},
	} {
		if got := quantile.Of(c.p, c.sorted); got != c.want {
			t.Errorf("Of(%v, %v) = %v, want %v", c.p, c.sorted, got, c.want)
		}
	}
}
