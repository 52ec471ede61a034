package harness

import (
	"slices"
	"testing"
	"time"

	"tribune/sim/simnet"
)

func TestBackoffThatCollapses(t *testing.T) {
	const succeeds = -1
	grown := append([]int{100, 200, 400}, slices.Repeat([]int{500}, 10)...)
	for _, test := range []struct {
		name   string
		pauses []int // in milliseconds, after each failed attempt
		want   bool
	}{
		{"an overflow", slices.Concat(grown, []int{0, 500, 0, 0, 0, 0}), true},
		{"a backoff", grown, false},
		{"a few immediate retries in each round", slices.Repeat([]int{0, 0, 0, 0, 500}, 20), false},
		{"immediate retries in the next outage", slices.Concat(grown, []int{succeeds, 0, 0, 0, 0, 0}), false},
		{"a ticker, and then a backlog", append(slices.Repeat([]int{100}, 20), 0, 0, 0, 0, 0), false},
		{"requests, and then a backlog", append(slices.Repeat([]int{30, 90, 50}, 10), 0, 0, 0, 0, 0), false},
	} {
		var b backoff
		var now time.Duration
		got := false
		for _, pause := range test.pauses {
			now += time.Millisecond
			if pause != succeeds {
				b.observe(simnet.Dial{Failed: true}, now)
				now += time.Duration(pause) * time.Millisecond
			}
			got = b.observe(simnet.Dial{}, now) || got
		}
		if got != test.want {
			t.Errorf("%s: observe() reported a collapse: %t, want %t", test.name, got, test.want)
		}
	}
}
