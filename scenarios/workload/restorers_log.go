package workload

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/diff"
	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/modellog"
	"tribune/sim"
)

// Report implements Workload. Restores overlap and often have unknown outcomes, so their effects are checked
// in the committed log. Monitor.Replay checks that the servers have the state that this log produces.
func (w *restorers) Report(r *verdict.Result) {
	byOperator := w.Cluster.Injected(faults.SnapshotRestore, 0, w.Plan.MemberNames()...)
	if w.Plan.Scenario.Workload.Groups[spec.Restorers] == 0 && !byOperator {
		return
	}
	entries := w.Monitor.Entries()
	if entries == nil {
		return // the monitor has not seen all committed entries
	}
	log := newRestoreLog(w.World)
	lastRestore := ""
	_, err := cluster.Replay(entries, func(index uint64, f *fsm.FSM) error {
		state, err := fsm.Export(f.Store().Read())
		if err != nil {
			return err
		}
		if state.Restore.Last.ID == lastRestore {
			log.checkWrite(f.StateIndex(index), state)
			return nil
		}
		lastRestore = state.Restore.Last.ID
		var command struct{ Index uint64 }
		if err := codec.NewDecoderBytes(entries[index-1].Data[1:], &codec.MsgpackHandle{}).Decode(&command); err != nil {
			return err
		}
		log.checkRestore(f.StateIndex(index), state, command.Index)
		return nil
	})
	if err != nil {
		r.Figures.Unreplayed = err.Error()
		return
	}
	log.checkAcknowledged(w.acknowledged)
}

// restoreLog checks the sequence of states that the committed log produces.
type restoreLog struct {
	world       *sim.World
	versions    []stateVersion    // sorted by index
	restores    map[uint64]int    // number of applied restores, by snapshot index
	lockIndexes map[string]uint64 // the LockIndex of the latest acquisition, by key
}

type stateVersion struct {
	index uint64
	state *fsm.State
}

func newRestoreLog(w *sim.World) *restoreLog {
	return &restoreLog{w, []stateVersion{{0, &fsm.State{}}}, map[uint64]int{}, map[string]uint64{}}
}

// checkWrite checks the state after a command that does not complete a restore.
func (l *restoreLog) checkWrite(index uint64, state *fsm.State) {
	for _, e := range withoutFuzzerRows(state.KV.Entries, func(e *api.DirEntry) string { return e.Key }) {
		// Restorers write their locks only to acquire them.
		if e.ModifyIndex != index || e.Session == "" || !strings.HasPrefix(e.Key, restorerLocks) {
			continue
		}
		if e.LockIndex <= l.lockIndexes[e.Key] {
			invariant.LocksAfterRestore.Violate(l.world, "%s got LockIndex %d at index %d, but had already reached %d",
				e.Key, e.LockIndex, index, l.lockIndexes[e.Key])
		}
		l.lockIndexes[e.Key] = e.LockIndex
	}
	if countConsulKeys(state) < countConsulKeys(l.versions[len(l.versions)-1].state) {
		invariant.ImportedKeys.Violate(l.world, "the write at index %d deleted an imported key", index)
	}
	l.versions = append(l.versions, stateVersion{index, state})
}

// checkRestore checks the state after a restore.
func (l *restoreLog) checkRestore(index uint64, state *fsm.State, snapshotIndex uint64) {
	if highest := max(snapshotIndex, l.versions[len(l.versions)-1].index); index <= highest {
		invariant.IndexesAfterRestore.Violate(l.world,
			"the indexes continue at %d, but %d was already assigned", index, highest)
	}
	if d := l.difference(state, snapshotIndex); d != "" {
		invariant.RestoredState.Violate(l.world, "the restore at index %d did not bring back the state of index %d: %s",
			index, snapshotIndex, d)
	}
	l.restores[snapshotIndex]++
	l.versions = append(l.versions, stateVersion{index, state})
}

// difference describes how a restored state differs from that of its snapshot, or returns "".
func (l *restoreLog) difference(restored *fsm.State, snapshotIndex uint64) string {
	last := l.versions[len(l.versions)-1]
	if modellog.IsConsulSnapshot(restored, snapshotIndex, last.index) {
		if n := countConsulKeys(restored); n != base.ConsulKeyCount {
			return fmt.Sprintf("it has %d keys under %s, want %d", n, base.ConsulKeyPrefix, base.ConsulKeyCount)
		}
		return ""
	}
	firstNewer := sort.Search(len(l.versions), func(i int) bool { return l.versions[i].index > snapshotIndex })
	return diff.First(diff.Side{Where: "after the restore", State: userData(restored)},
		diff.Side{Where: "before the snapshot", State: userData(l.versions[firstNewer-1].state)})
}

func (l *restoreLog) checkAcknowledged(acknowledged map[uint64]int) {
	for _, snapshotIndex := range slices.Sorted(maps.Keys(acknowledged)) {
		if l.restores[snapshotIndex] < acknowledged[snapshotIndex] {
			invariant.RestoredState.Violate(l.world, "restores of index %d: %d acknowledged, but %d applied",
				snapshotIndex, acknowledged[snapshotIndex], l.restores[snapshotIndex])
		}
	}
}

// userData returns the rows that a restore must bring back exactly.
func userData(s *fsm.State) (user fsm.State) {
	user.KV.Entries = withoutFuzzerRows(s.KV.Entries, func(e *api.DirEntry) string { return e.Key })
	user.Sessions.Sessions = withoutFuzzerRows(s.Sessions.Sessions, func(n api.Session) string { return n.Node })
	user.Catalog.Nodes = withoutFuzzerRows(s.Catalog.Nodes, func(n api.Node) string { return n.Node })
	user.Catalog.Services = withoutFuzzerRows(s.Catalog.Services, func(v catalog.ServiceOf) string { return v.Node })
	user.Catalog.Checks = withoutFuzzerRows(s.Catalog.Checks, func(c api.HealthCheck) string { return c.Node })
	return user
}

// withoutFuzzerRows drops the rows of fuzzers. The reference model checks those as clients see them, and a
// restore may change what clients cannot see, such as the letter case of a service's reference to its node.
func withoutFuzzerRows[Row any](rows []Row, name func(Row) string) (kept []Row) {
	for _, r := range rows {
		if !strings.Contains(name(r), apimodel.Marker) {
			kept = append(kept, r)
		}
	}
	return kept
}

// countConsulKeys returns the number of keys that come from base.ConsulSnapshot.
func countConsulKeys(s *fsm.State) (n int) {
	for _, e := range s.KV.Entries {
		if strings.HasPrefix(e.Key, base.ConsulKeyPrefix) {
			n++
		}
	}
	return n
}
