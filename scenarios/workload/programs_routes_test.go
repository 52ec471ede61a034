package workload

import (
	"testing"
	"time"

	"tribune/sim/simnet"
)

func TestDelayOfARoute(t *testing.T) {
	const ms = time.Millisecond
	type fault struct {
		from, to time.Duration
		harm     simnet.Harm
	}
	mild := simnet.Harm{Loss: 0.02}
	cut := simnet.Harm{Loss: 1}
	for name, c := range map[string]struct {
		faults []fault
		want   time.Duration // from 30 s on
	}{
		"no fault":                  {nil, 0},
		"mild loss throughout":      {[]fault{{5 * second, minute, mild}}, 3 * second},
		"more loss throughout":      {[]fault{{5 * second, minute, simnet.Harm{Loss: 0.05}}}, 6200 * ms},
		"mild loss that has ended":  {[]fault{{5 * second, 25 * second, mild}}, 0},
		"a moment of heavy loss":    {[]fault{{35 * second, 36 * second, simnet.Harm{Loss: 0.7}}}, 4200 * ms},
		"a short cut long before":   {[]fault{{5 * second, 10 * second, cut}}, 0},
		"a long cut shortly before": {[]fault{{5 * second, 25 * second, cut}}, 42200 * ms},
		"cuts in a row":             {[]fault{{5 * second, 15 * second, cut}, {20 * second, 21 * second, cut}}, 34200 * ms},
		"a slow link":               {[]fault{{5 * second, minute, simnet.Harm{Delay: 100 * ms}}}, 200 * ms},
	} {
		var r route
		for _, f := range c.faults {
			for now := f.from; now <= f.to; now += routeInterval {
				r.recordHarm(now, f.harm)
			}
		}
		if got := r.delaySince(30 * second); got != c.want {
			t.Errorf("%s: delaySince(30s) = %v, want %v", name, got, c.want)
		}
	}
}
