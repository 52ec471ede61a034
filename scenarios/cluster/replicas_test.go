package cluster

import (
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm"
)

// When raft restarts after a disk-full error, its applied index is behind the state machine's.
func TestConfirmIgnoresStateAheadOfRaft(t *testing.T) {
	states := map[string]replica{"s1": {applied: 7, digest: "old"}, "s2": {applied: 9, digest: "new"}}
	r := replicas{suspended: true, capture: func(server string) replica { return states[server] }}
	if r.confirm("s1", "s2"); r.suspended {
		t.Errorf("confirm() reports a difference between %+v, want none at different indexes", states)
	}
}

func TestDifferenceNamesTableRowAndField(t *testing.T) {
	withFlags := func(flags uint64) replica {
		var s fsm.State
		s.KV.Entries = []*api.DirEntry{{Key: "a", Flags: flags}}
		tables, err := s.Load()
		if err != nil {
			t.Fatal(err)
		}
		return replica{tables: tables.Read()}
	}
	const want = `table KV.Entries, row Key="a", field Flags is 1 on s1 and 2 on s3`
	if got := difference(withFlags(1), "on s1", withFlags(2), "on s3"); got != want {
		t.Errorf("difference() = %s, want %s", got, want)
	}
}

func TestServersAreDueTogether(t *testing.T) {
	const interval = time.Second
	for _, c := range []struct{ now, want time.Duration }{
		{5000 * time.Millisecond, 6 * time.Second},
		{5050 * time.Millisecond, 6 * time.Second},
		{5950 * time.Millisecond, 6 * time.Second},
	} {
		r := replicas{interval: interval}
		if got := r.nextRound(c.now); got != c.want {
			t.Errorf("nextRound(%v) = %v, want %v", c.now, got, c.want)
		}
	}
}
