package autopilot_test

import (
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm/autopilot"
	"tribune/impl/store"
)

func TestApply(t *testing.T) {
	s, err := store.New(autopilot.Tables()...)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		index, casIndex uint64
		cas, want       bool
		wantQuorum      uint
	}{
		{5, 4, true, false, 0}, // no configuration yet
		{6, 0, true, true, 3},
		{7, 0, true, false, 3},
		{8, 6, true, true, 4},
		{9, 0, false, true, 5},
	} {
		tx := s.Write()
		r := api.AutopilotApplyRequest{Config: api.AutopilotConfig{MinQuorum: uint(c.index - 3),
			RaftIndex: api.RaftIndex{ModifyIndex: c.casIndex}}, CAS: c.cas}
		if c.index > 6 {
			r.Config.MinQuorum = uint(c.index - 4)
		}
		changed, err := autopilot.Apply(tx, c.index, r)
		if err != nil || changed != c.want {
			t.Errorf("Apply() at index %d = %t, %v; want %t", c.index, changed, err, c.want)
		}
		tx.Commit()
		if got, _, err := autopilot.Read(s.Read()); err != nil || got.MinQuorum != c.wantQuorum ||
			changed && (got.ModifyIndex != c.index || got.CreateIndex != 6) {
			t.Errorf("Read() after index %d = %+v, %v; want MinQuorum %d (if changed: CreateIndex 6, ModifyIndex %d)",
				c.index, got, err, c.wantQuorum, c.index)
		}
	}
	saved, _, err := autopilot.Read(s.Read())
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Restore(func(tx *store.Txn) error { return autopilot.Import(tx, saved) }); err != nil {
		t.Fatal(err)
	}
	if got, set, err := autopilot.Read(s.Read()); err != nil || !set || got != saved {
		t.Errorf("Read() after Import() = %+v, %t, %v; want %+v, true, nil", got, set, err, saved)
	}
}
