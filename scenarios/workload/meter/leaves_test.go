package meter_test

import (
	"slices"
	"testing"
	"time"

	"tribune/scenarios/workload/meter"
)

func TestLateRemovals(t *testing.T) {
	// In each case a1 exits at 13 s, and is listed as alive until a later time.
	for _, c := range []struct {
		name        string
		leaves      bool
		listedUntil time.Duration
		want        []meter.Lapse
	}{
		{"removed in time", true, 16 * sec, nil},
		{"removed late", true, 25 * sec, []meter.Lapse{{At: 17 * sec, Member: "a1"}}},
		{"crashed", false, 25 * sec, nil},
	} {
		s := newSite()
		if c.leaves {
			s.Leave(s.now, a1)
		}
		s.until(13 * sec)
		s.SetRunning(s.now, a1, false)
		for s.now < c.listedUntil {
			s.until(s.now + sec)
		}
		s.SetListing(s.now, a1, meter.Unlisted)
		s.finish()
		if got := s.LateRemovals(); !slices.Equal(got, c.want) {
			t.Errorf("%s: LateRemovals() = %v, want %v", c.name, got, c.want)
		}
	}
}

func TestEvictions(t *testing.T) {
	var s *site
	leave := func() { s.Leave(s.now, a1) }
	start := func() { s.Start(s.now, a1) }
	join := func() { s.Join(a1) }
	register := func() { s.SetNode(s.now, a1, true) }
	deregister := func() { s.SetNode(s.now, a1, false) }
	for _, c := range []struct {
		name  string
		steps []func() // after a1 was registered
		want  int
	}{
		{"deregistered after its return", []func(){leave, deregister, start, join, register, deregister}, 1},
		{"registered before its join", []func(){leave, deregister, start, register, join, deregister}, 0},
		{"left twice", []func(){leave, deregister, start, join, register, leave, deregister}, 0},
		{"lost the node of its last run", []func(){leave, start, join, deregister}, 0},
		{"never left", []func(){deregister}, 0},
	} {
		s = newSite()
		join()
		register()
		for _, step := range c.steps {
			step()
		}
		if got := s.Evictions(); len(got) != c.want {
			t.Errorf("%s: Evictions() = %v, want %d", c.name, got, c.want)
		}
	}
}
