package fsm_test

import (
	"testing"

	"tribune/impl/api/clusterid"
	"tribune/impl/fsm"
)

func TestClusterIDNeverChanges(t *testing.T) {
	const first, second clusterid.ID = 1 << 63, 1<<63 + 1
	m := newMachine(t)
	check := func(after string) {
		t.Helper()
		if got, err := fsm.ClusterID(m.Store().Read()); got != first || err != nil {
			t.Errorf("after %s, ClusterID() = %v, %v; want %v", after, got, err, first)
		}
	}
	m.must(fsm.ClusterIDType, first)
	m.must(fsm.ClusterIDType, second)
	check("a second command")
	m = m.restarted()
	check("a restart")
	if err, failed := m.restoreBackup(&fsm.State{Cluster: second}).(error); failed {
		t.Fatal(err)
	}
	check("a restore")
}
