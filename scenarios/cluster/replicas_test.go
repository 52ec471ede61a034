package cluster

import "testing"

// When raft restarts after a disk-full error, its applied index is behind the state machine's.
func TestConfirmIgnoresStateAheadOfRaft(t *testing.T) {
	states := map[string]replica{"s1": {7, "old"}, "s2": {9, "new"}}
	r := replicas{suspended: true, capture: func(server string) replica { return states[server] }}
	if r.confirm("s1", "s2"); r.suspended {
		t.Errorf("confirm() reports a difference between %+v, want none at different indexes", states)
	}
}
