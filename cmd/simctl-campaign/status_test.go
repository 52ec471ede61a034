package main

import (
	"testing"
	"time"
)

func TestStatusLine(t *testing.T) {
	for _, test := range []struct {
		status status
		want   string
	}{
		{
			status{Cases: 12, Rate: 0.5, States: 3, Left: 10 * time.Minute},
			"  12 cases, 0.5/s, 0 workers; 3 states; 0 findings; about 10 min left",
		},
		{
			status{Cases: 12, Rate: 0.5, States: 3, Left: 10 * time.Minute, Findings: make([]group, 2), Unshrunk: 1},
			"  12 cases, 0.5/s, 0 workers; 3 states; 2 findings, 1 being shrunk",
		},
		{
			status{Cases: 12, Phase: shrinking, Findings: make([]group, 2), Unshrunk: 1},
			"  12 cases; 1 finding left to shrink",
		},
	} {
		if got := test.status.line(); got != test.want {
			t.Errorf("line() of %+v = %q, want %q", test.status, got, test.want)
		}
	}
}
