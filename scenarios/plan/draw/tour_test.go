package draw_test

import (
	"slices"
	"testing"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
)

func TestToursOfStorms(t *testing.T) {
	const storm = "storm: true\nfocus: locks\n"
	for text, want := range map[string]bool{
		storm:                              true,
		storm + "recovery: {tour: false}":  false,
		"storm: true\nnetwork: {loss: 5%}": false,
		"duration: 20s":                    false,
		"recovery: {tour: true}":           true,
	} {
		s := draw.Scenario(parse(t, text), 1)
		if err := format.Check(s); err != nil || s.HasTour() != want {
			t.Errorf("Scenario(%q) has a tour: %t, and the error %v; want %t, and none", text, s.HasTour(), err, want)
		}
	}

	s := draw.Scenario(parse(t, storm+"recovery: {chores: [datacenter-outage, reload]}"), 1)
	if got, want := *s.Recovery.Chores, []string{"reload"}; !slices.Equal(got, want) {
		t.Errorf("a storm with one datacenter has the chores %q, want %q", got, want)
	}
}
