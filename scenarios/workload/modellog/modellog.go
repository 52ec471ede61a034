// Package modellog gives package apimodel the committed log of a run.
package modellog

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/linearizability/raftsafety"
	"tribune/scenarios/cluster"
	"tribune/scenarios/model/apimodel"
)

// Runs restore one snapshot from another cluster, which Consul has saved.
const (
	ConsulSnapshotIndex = 1011
	ConsulKeyPrefix     = "imported/" // no client writes such keys
)

// IsConsulSnapshot reports whether a restored state comes from Consul's snapshot. lastIndex is the cluster's index before
// the restore.
//
// A cluster that has reached the index of that snapshot may have saved one of its own there. That one has no imported
// keys, since an import raises all later indexes above ConsulSnapshotIndex.
func IsConsulSnapshot(restored *fsm.State, snapshotIndex, lastIndex uint64) bool {
	if snapshotIndex != ConsulSnapshotIndex {
		return false
	}
	isImported := func(e *api.DirEntry) bool { return strings.HasPrefix(e.Key, ConsulKeyPrefix) }
	return lastIndex < snapshotIndex || slices.ContainsFunc(restored.KV.Entries, isImported)
}

// Read returns the entries that were committed after a raft index. If they may include restores, after must be 0.
func Read(m *cluster.Monitor, after uint64, restores bool) ([]apimodel.Entry, error) {
	entries, err := m.EntriesAfter(after)
	if err != nil {
		return nil, fmt.Errorf("%w, perhaps because it was compacted first", err)
	}
	return convert(m, after, entries, restores)
}

// ReadUntil is like Read, for all entries that were seen as committed by a time.
func ReadUntil(m *cluster.Monitor, end time.Duration, restores bool) ([]apimodel.Entry, error) {
	entries, err := m.EntriesUntil(end)
	if err != nil {
		return nil, fmt.Errorf("%w, perhaps because it was compacted first", err)
	}
	return convert(m, 0, entries, restores)
}

func convert(m *cluster.Monitor, after uint64, entries []raftsafety.Entry, restores bool) ([]apimodel.Entry, error) {
	log := make([]apimodel.Entry, len(entries))
	for i, e := range entries {
		index := after + uint64(i+1)
		if log[i] = (apimodel.Entry{Index: index, Term: e.Term, Committed: m.Commits().When(index)}); e.Command {
			log[i].Command = e.Data
		}
	}
	if !restores {
		return log, nil
	}
	return log, markRestores(log, entries)
}

// markRestores finds the entries that complete a restore, and the indexes that clients see after them.
func markRestores(log []apimodel.Entry, entries []raftsafety.Entry) error {
	lastRestoreID := ""
	_, err := cluster.Replay(entries, func(index uint64, f *fsm.FSM) error {
		e := &log[index-1]
		e.Index = f.StateIndex(index)
		command, err := decodeRestore(e.Command)
		if command == nil {
			return err
		}
		state, err := fsm.Export(f.Store().Read())
		if err != nil || state.Restore.Last.ID == lastRestoreID {
			return err
		}
		lastRestoreID = state.Restore.Last.ID
		e.Restored = &command.Index
		previous := log[index-2] // the upload precedes this entry
		if IsConsulSnapshot(state, command.Index, previous.Index) {
			e.Restored = new(uint64) // consul.snap has none of the model's objects, like the state at index 0
		}
		return nil
	})
	return err
}

// restore is a command of a restore, or the wrapper that names the token of a command.
type restore struct {
	Index   uint64 // of the restored state
	Command []byte // of a wrapper
}

// decodeRestore returns nil for the commands that are not part of a restore.
func decodeRestore(data []byte) (*restore, error) {
	kind, r := fsm.Type(data[0]), new(restore)
	if kind != fsm.RestoreType && kind != fsm.GuardedType {
		return nil, nil
	}
	if err := codec.NewDecoderBytes(data[1:], &codec.MsgpackHandle{}).Decode(r); err != nil {
		return nil, err
	}
	if kind == fsm.GuardedType {
		return decodeRestore(r.Command)
	}
	return r, nil
}
