package search_test

import (
	"slices"
	"testing"

	"tribune/scenarios/draw"
	"tribune/scenarios/format"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
)

// A focus may enable checks that hold only with its own faults.
func TestVariationsOfFocusedStormsKeepTheirFocus(t *testing.T) {
	storm, err := format.Load("../storm.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s := search.Subject{From: *storm}
	for seed := uint64(1); seed <= 40; seed++ {
		parent, number := s.Fresh(seed), 100+seed
		varied := s.Vary(number, parent, s.Fresh(number))
		if varied.Focus != parent.Focus || format.Check(varied) != nil {
			t.Errorf("Vary() of the focus %s =\n%sCheck() = %v; want a valid case of the same focus", parent.Focus,
				format.Write(varied, ""), format.Check(varied))
		}
		if !parent.Focused() || !draw.Sensitive(parent) {
			continue
		}
		same := *storm
		same.Focus = parent.Focus
		if want := draw.Scenario(same, number).Faults; !slices.Equal(varied.Faults, want) {
			t.Errorf("Vary() of the focus %s has the faults %v, want those of its focus, %v", parent.Focus, varied.Faults, want)
		}
		branches := s.Branch(number, parent, parent.End()/2).Branches
		if slices.ContainsFunc(branches, func(b spec.Branch) bool { return len(b.Faults) > 0 || b.Replace }) {
			t.Errorf("Branch() of the focus %s = %+v, want no other faults", parent.Focus, branches)
		}
	}
}
