package harness

import (
	"testing"
	"time"

	"tribune/sim/nemesis"
)

func TestSearchGeneratesWithinBounds(t *testing.T) {
	b := Bounds{
		Clients:  [2]int{2, 5},
		Duration: [2]time.Duration{10 * time.Second, 20 * time.Second},
		Every:    [2]time.Duration{10 * time.Millisecond, time.Second},
		Faults:   [2]int{1, 3},
		Network:  []string{"wan", "geo:aws"},
		Sync:     [2]time.Duration{time.Millisecond, 20 * time.Millisecond},
		Skew:     [2]time.Duration{time.Second, time.Minute},
		Schedule: []string{"walk", "pct:2"},
	}
	if err := b.validate(); err != nil {
		t.Fatal(err)
	}
	system, err := systemWith(func(*System) {}).get("s")
	if err != nil {
		t.Fatal(err)
	}
	s := generatorOf(system, b)
	within := func(d nemesis.Duration, limits [2]time.Duration) bool {
		return d.Duration >= limits[0] && d.Duration <= limits[1]
	}
	skewed := 0
	parent := s.Fresh(1)
	for number := range uint64(200) {
		c := s.Fresh(number)
		if number%2 == 1 {
			c = s.Vary(number, parent, c)
			parent = c
		}
		if c.Skew.Duration > 0 {
			skewed++
		}
		if c.Clients < 2 || c.Clients > 5 || len(c.Faults) > 3 || number%2 == 0 && len(c.Faults) == 0 ||
			!within(c.Duration, b.Duration) || !within(c.Every, b.Every) || !within(c.Sync, b.Sync) ||
			c.Skew.Duration > 0 && !within(c.Skew, b.Skew) ||
			c.Network != "wan" && c.Network != "geo:aws" || c.Schedule.Kind != "walk" && c.Schedule.Depth != 2 {
			t.Errorf("generated case %d = %s, want values within %+v", number, oneLine(c), b)
		}
		if err := system.validateCase(c); err != nil {
			t.Errorf("validateCase(%s) = %v, want nil", oneLine(c), err)
		}
	}
	if skewed < 60 || skewed > 140 {
		t.Errorf("%d of 200 cases have clock skew, want 60 to 140", skewed)
	}
}
