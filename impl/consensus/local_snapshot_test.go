package consensus

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"
)

// textSnapshot is a state machine's snapshot.
type textSnapshot string

func (s textSnapshot) Persist(k raft.SnapshotSink) error {
	_, err := k.Write([]byte(s))
	return err
}

func (textSnapshot) Release() {}

// snapshots returns an empty store, and a function that begins a snapshot in it.
func snapshots(t *testing.T) (*snapshotStore, func(index uint64) raft.SnapshotSink) {
	s, err := openSnapshots(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return s, func(index uint64) raft.SnapshotSink {
		k, err := s.Create(1, index, 4, raft.Configuration{}, 0, nil)
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
}

// scenarios/overtaken-snapshots.yaml covers this test and the next in a cluster.
func TestSupersededLocalSnapshotFails(t *testing.T) {
	s, create := snapshots(t)
	local := &localSnapshot{FSMSnapshot: textSnapshot("mine")}
	k := create(854)
	if err := local.Persist(k); err != nil {
		t.Fatal(err)
	}
	if err := create(1011).Close(); err != nil {
		t.Fatal(err)
	}
	if err := k.Close(); !errors.Is(err, errSuperseded) {
		t.Errorf("Close() of the superseded snapshot = %v, want errSuperseded", err)
	}
	local.Release()
	if list, err := s.List(); err != nil || len(list) != 1 || list[0].Index != 1011 {
		t.Errorf("List() = %v, %v; want the snapshot at index 1011", list, err)
	}
	if names, err := s.names(snapshotTemp); err != nil || len(names) > 0 {
		t.Errorf("temporary files = %v, %v; want none", names, err)
	}
	if err := create(1012).Close(); err != nil {
		t.Errorf("Close() of the next snapshot = %v, want nil", err)
	}
}

func TestInstallationWaitsForLocalSnapshot(t *testing.T) {
	s, create := snapshots(t)
	local := &localSnapshot{FSMSnapshot: textSnapshot("mine")}
	k := create(854)
	if err := local.Persist(k); err != nil {
		t.Fatal(err)
	}
	if err := k.Close(); err != nil {
		t.Fatal(err)
	}
	if s.renameMu.TryLock() {
		t.Error("renameMu is free before Release(), want it held")
	}
	local.Release()
	if err := create(1011).Close(); err != nil {
		t.Error(err)
	}
}
