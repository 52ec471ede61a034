package search_test

import (
	"slices"
	"testing"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/search"
	"tribune/scenarios/workload/tour"
)

func TestShrinkingRemovesChores(t *testing.T) {
	for chores, want := range map[string][]string{"[reload, restart]": {"restart"}, "[reload]": {}} {
		s, err := format.Parse("x.yaml", []byte("recovery: {tour: true, chores: "+chores+"}"))
		if err != nil {
			t.Fatal(err)
		}
		first := search.Smaller(*s)[0].Case
		if got := tour.Itinerary(first, first.Seed); !slices.Equal(got, want) {
			t.Errorf("the first of Smaller() for %s has the chores %q, want %q", chores, got, want)
		}
	}
}
