package signtest

import (
	"math"
	"testing"
)

func TestP(t *testing.T) {
	for _, c := range []struct {
		heads, tails int
		want         float64
	}{{0, 0, 1}, {3, 3, 1}, {6, 0, 2.0 / 64}, {1, 9, 22.0 / 1024}} {
		if got := P(c.heads, c.tails); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("P(%d, %d) = %v, want %v", c.heads, c.tails, got, c.want)
		}
	}
}

func TestOutside(t *testing.T) {
	for _, c := range []struct {
		n, want int
		ok      bool
	}{{0, 0, false}, {5, 0, false}, {6, 0, true}, {9, 1, true}, {100, 39, true}} {
		if got, ok := Outside(c.n, 0.05); got != c.want || ok != c.ok {
			t.Errorf("Outside(%d, 0.05) = %d, %t; want %d, %t", c.n, got, ok, c.want, c.ok)
		}
	}
}
