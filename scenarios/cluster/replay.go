package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/fsm"
	"tribune/linearizability/property"
	"tribune/linearizability/raftsafety"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
)

// replayTimeout is how long the comparison with the replay is retried, since the servers may still be applying
// committed entries.
const replayTimeout = 5 * time.Second

// Replay checks that each committed command was applied exactly once: after any snapshots and
// restarts all servers have the state of a state machine that applies the committed entries one by
// one. (Comparing the servers with each other does not show an error that they all share.)
// If the monitor has not seen all committed entries, Replay skips the check and notes that in r.
// It then checks that the state survives a snapshot.
func (m *Monitor) Replay(r *verdict.Result) {
	if gap := m.replay(m.commonState); gap != nil {
		r.Figures.Unreplayed = gap.Error()
	}
	m.checkSnapshots(r)
	for _, remote := range m.remote {
		remote.Replay(r)
	}
}

// replay does the work of Replay for one raft group. commonState returns the servers' state.
// The result is an error if the check was skipped because the monitor has not seen all committed entries.
func (m *Monitor) replay(commonState func() (replica, error)) (gap error) {
	var entries []raftsafety.Entry
	done := m.cluster.Until(replayTimeout, func() (bool, string) {
		servers, err := commonState()
		if err != nil {
			return false, fmt.Sprintf("cannot compare the servers' state with the replayed log: %v", err)
		}
		m.checkRaft() // entries that were committed since the last poll
		if entries, gap = m.raft.Committed(servers.applied); gap != nil {
			return true, ""
		}
		if m.replica, err = Replay(entries, nil); err != nil {
			return false, err.Error()
		}
		if m.cluster.Plan.Scenario.Upgrades() {
			if m.leftovers, err = legacyLeftovers(entries); err != nil {
				return false, err.Error()
			}
		}
		if err := m.replayRecovery(servers); err != nil {
			return false, err.Error()
		}
		replayed := replica{tables: m.replica.Store().Read()}
		switch replayed.digest, err = m.replica.Digest(); {
		case err != nil:
			return false, err.Error()
		case replayed.digest != servers.digest:
			return false, fmt.Sprintf("the servers differ at index %d from a replay of their log: %s", servers.applied,
				difference(servers, "on the servers", replayed, "in the replay"))
		}
		return true, ""
	})
	if gap == nil && !done.OK {
		violated, text := blame(done.Text, entries, func(f *fsm.FSM) error { return checkRaftSnapshot(f, m.leftovers) })
		violated.Violate(m.cluster.World, "%s", text)
	}
	return gap
}

// replayRecovery gives the replayed state the servers' cluster ID, if a recovery may have derived that from the one in the
// log. No entry records that change.
func (m *Monitor) replayRecovery(servers replica) error {
	if len(m.cluster.losses) == 0 {
		return nil
	}
	logged, err := fsm.ClusterID(m.replica.Store().Read())
	if err != nil {
		return err
	}
	current, err := fsm.ClusterID(servers.tables)
	if err != nil || !logged.Related(current) {
		return err
	}
	return m.replica.ReplaceClusterID(current)
}

// blame returns the invariant and the message for a mismatch between the servers and their log. If snapshots lose
// data, servers differ from the log although they have applied each entry once. The final state may have no such
// data, so blame also passes some earlier states to checkSnapshot.
func blame(mismatch string, entries []raftsafety.Entry, checkSnapshot func(*fsm.FSM) error) (property.Invariant, string) {
	const samples = 8
	for i := samples; i > 0; i-- {
		index := len(entries) * i / samples
		f, err := Replay(entries[:index], nil)
		if err != nil {
			break
		}
		if err := checkSnapshot(f); err != nil {
			return invariant.RestorableState,
				fmt.Sprintf("a raft snapshot does not restore the state at index %d: %v; also, %s", index, err, mismatch)
		}
	}
	return invariant.ExactlyOnceApplication, mismatch
}

// Replay returns a state machine that has applied entries, the first of which has index 1. It calls
// onCommand, if not nil, after every command.
func Replay(entries []raftsafety.Entry, onCommand func(index uint64, f *fsm.FSM) error) (*fsm.FSM, error) {
	f, err := fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {})
	if err != nil {
		return nil, err
	}
	for i, e := range entries {
		if e.Command {
			// The monitor does not record the entries' times. Without any, the table of the times of changes would stay empty.
			appended := time.Unix(int64(i+1), 0)
			f.Apply(&raft.Log{Index: uint64(i + 1), Term: e.Term, Type: raft.LogCommand, Data: e.Data, AppendedAt: appended})
			if onCommand != nil {
				err = errors.Join(err, onCommand(uint64(i+1), f))
			}
		}
	}
	return f, err
}

// Entries returns the entries committed so far in the first datacenter; nil if the monitor has not seen all.
func (m *Monitor) Entries() []raftsafety.Entry {
	entries, _ := m.EntriesAfter(0) // Replay reports a missing entry
	return entries
}

// EntriesAfter is like Entries, but omits those up to an index, and returns an error for a missing one.
func (m *Monitor) EntriesAfter(index uint64) ([]raftsafety.Entry, error) {
	m.checkRaft()
	return m.raft.CommittedAfter(index, m.commits.By(m.cluster.World.Now()))
}

// EntriesUntil returns the entries that the monitor had seen as committed by a time, or an error for a missing one.
func (m *Monitor) EntriesUntil(end time.Duration) ([]raftsafety.Entry, error) {
	m.checkRaft()
	return m.raft.Committed(m.commits.By(end))
}

// Commits returns the commit indexes that the monitor saw.
func (m *Monitor) Commits() Commits { return m.commits }

// copyOf returns a state machine with the same state as f, but without any memory that f leaked while applying
// commands.
func copyOf(f *fsm.FSM) (*fsm.FSM, error) {
	snapshot, err := f.Snapshot()
	if err != nil {
		return nil, err
	}
	var s sink
	if err := snapshot.Persist(&s); err != nil {
		return nil, err
	}
	c, err := fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {})
	if err != nil {
		return nil, err
	}
	return c, c.Restore(io.NopCloser(&s))
}

// sink receives a snapshot.
type sink struct{ bytes.Buffer }

func (*sink) ID() string    { return "" }
func (*sink) Cancel() error { return nil }
func (*sink) Close() error  { return nil }

// MeasureMemory measures the memory of the agents by killing them. It does nothing unless Replay has produced a
// state to compare with.
func (m *Monitor) MeasureMemory(r *verdict.Result) {
	if m.replica == nil {
		return
	}
	state, err := copyOf(m.replica)
	if err != nil {
		r.Figures.Unreplayed = err.Error()
		return
	}
	m.replica = state
	r.Figures.Memory = m.levels.MeasureMemory(func() { m.replica = nil }, m.cluster.World.Live)
	r.Figures.Memory.ValueSize = uint64(m.cluster.Plan.Scenario.Workload.ValueSize)
	r.Figures.Memory.AfterTour = r.Recovery.Tour.Asked
}
