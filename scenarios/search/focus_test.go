package search_test

import (
	"slices"
	"testing"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/features"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
)

// A variation of a broad storm may take its workload and checks from a case of any focus.
func TestVariationsOfBroadStormsBorrowNoExactCheck(t *testing.T) {
	storm, err := format.Load("../storm.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s := search.Subject{From: *storm}
	broad := *storm
	broad.Focus = spec.FocusBroad
	table := features.All()
	donors := 0
	for number := uint64(1); number <= uint64(2*draw.SeedsForEachFocus()); number++ {
		donor := s.Fresh(number)
		if table.TakesFaults(donor) {
			continue
		}
		donors++
		if varied := s.Vary(number, draw.Scenario(broad, number), donor); !table.TakesFaults(varied) {
			t.Errorf("Vary(%d) =\n%swant no check that holds only with the faults of the focus %s", number,
				format.Write(varied, ""), donor.Focus)
		}
	}
	if donors == 0 {
		t.Error("Fresh() returned no case with an exact check, want some")
	}
}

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
