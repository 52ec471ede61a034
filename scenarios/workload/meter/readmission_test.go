package meter_test

import (
	"slices"
	"testing"

	"tribune/scenarios/spec/measure"
	"tribune/scenarios/workload/meter"
)

func TestReadmission(t *testing.T) {
	// In each case a1 was cut off, is listed as failed, and returns at 30 s.
	for _, c := range []struct {
		name    string
		then    func(*site)
		amount  float64
		atLeast bool
	}{
		{"listed as alive", func(s *site) { s.SetListing(s.now, a1, meter.Alive) }, 4, false},
		{"cut off again", func(s *site) { s.isolate(a1) }, 4, true},
		{"never listed as alive", func(*site) {}, 70, true},
	} {
		s := newSite()
		s.isolate(a1)
		s.until(16 * sec)
		s.SetListing(s.now, a1, meter.Failed)
		s.until(30 * sec)
		s.isolate()
		s.until(34 * sec)
		c.then(s)
		want := measure.Value{Name: measure.Readmission, Amount: c.amount, AtLeast: c.atLeast, At: 30 * sec, Node: "a1"}
		if got := s.finish().Values; !slices.Contains(got, want) {
			t.Errorf("%s: Finish() = %+v, want it to have %+v", c.name, got, want)
		}
	}
}
