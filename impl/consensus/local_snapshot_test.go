package consensus

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"
)

// textSnapshot is a state machine's snapshot.
type textSnapshot string

func (s textSnapshot) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write([]byte(s))
	return err
}

func (textSnapshot) Release() {}

// newTestStore returns an empty store, and a function that begins a snapshot in it.
func newTestStore(t *testing.T) (*snapshotStore, func(index uint64) raft.SnapshotSink) {
	s, err := openSnapshots(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return s, func(index uint64) raft.SnapshotSink {
		sink, err := s.Create(1, index, 4, raft.Configuration{}, 0, nil)
		if err != nil {
			t.Fatal(err)
		}
		return sink
	}
}

// The scenario overtaken-snapshots exercises the cases of this test and the next in a cluster.
func TestSupersededLocalSnapshotFails(t *testing.T) {
	s, create := newTestStore(t)
	local := &localSnapshot{FSMSnapshot: textSnapshot("mine")}
	sink := create(854)
	if err := local.Persist(sink); err != nil {
		t.Fatal(err)
	}
	if err := create(1011).Close(); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); !errors.Is(err, errSuperseded) {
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

func TestLocalSnapshotHoldsRenameLockUntilRelease(t *testing.T) {
	s, create := newTestStore(t)
	local := &localSnapshot{FSMSnapshot: textSnapshot("mine")}
	sink := create(854)
	if err := local.Persist(sink); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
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
