package cluster

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"tribune/impl/fsm"
	"tribune/impl/fsm/coordinate"
	"tribune/impl/server"
	"tribune/impl/store"
	"tribune/scenarios/cluster/diff"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
)

// checkSnapshots checks that the final state survives both kinds of snapshots: raft's own, and a backup.
func (m *Monitor) checkSnapshots(r *verdict.Result) {
	if m.replica != nil {
		m.reportSnapshot("a raft snapshot", checkRaftSnapshot(m.replica, m.leftovers))
		m.reportLeftovers(r)
	}
	if leader := m.cluster.Leader(); leader != "" && m.cluster.agents[leader] != nil {
		var err error
		m.cluster.World.Node(leader).Do(func() { err = checkBackup(m.cluster.agents[leader].Server()) })
		m.reportSnapshot("a backup from "+leader, err)
	}
}

func (m *Monitor) reportSnapshot(kind string, err error) {
	if err != nil {
		invariant.RestorableState.Violate(m.cluster.World, "%s does not restore the final state: %v", kind, err)
	}
}

// checkRaftSnapshot returns an error if a snapshot loses anything but the indexes with the names in leftovers.
func checkRaftSnapshot(f *fsm.FSM, leftovers []string) error {
	restored, err := copyOf(f)
	if err != nil {
		return err
	}
	if err := compareRestored(f.Store().Read(), restored.Store().Read(), func(*fsm.State) {}); err != nil {
		return err
	}
	return compareTables(f.Store(), restored.Store(), leftovers)
}

// compareTables returns the first row of any table that has not survived a snapshot. It reads the stores themselves,
// since what fsm.Export leaves out is missing on both sides of compareRestored.
func compareTables(saved, restored *store.Store, leftovers []string) error {
	for _, table := range saved.Tables() {
		a, errA := rowsOf(saved.Read(), table)
		b, errB := rowsOf(restored.Read(), table)
		if err := cmp.Or(errA, errB); err != nil {
			return err
		}
		if table == indexTable {
			a = slices.DeleteFunc(a, func(row any) bool { return slices.Contains(leftovers, indexName(row)) })
		}
		if d := diff.Lost(table, diff.Side{Where: "before the snapshot", State: a}, diff.Side{Where: "after it", State: b}); d != "" {
			return errors.New(d)
		}
	}
	return nil
}

func rowsOf(tx *store.Txn, table string) (all []any, err error) {
	rows, err := tx.Get(table, "id")
	if err != nil {
		return nil, fmt.Errorf("read table %s: %w", table, err)
	}
	for row := rows.Next(); row != nil; row = rows.Next() {
		all = append(all, row)
	}
	return all, nil
}

func checkBackup(s *server.Server) error {
	var archive bytes.Buffer
	before := s.ReadState()
	if err := s.WriteSnapshot(&archive); err != nil {
		return fmt.Errorf("save: %w", err)
	}
	after := s.ReadState() // the server may have been applying an entry
	restored, err := server.ReadSnapshot(&archive)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if compareRestored(before, restored, dropUnarchived) == nil {
		return nil
	}
	return compareRestored(after, restored, dropUnarchived)
}

// compareRestored returns the first difference between two states, after it has applied normalize to each.
func compareRestored(saved, restored *store.Txn, normalize func(*fsm.State)) error {
	a, errA := fsm.Export(saved)
	b, errB := fsm.Export(restored)
	if err := cmp.Or(errA, errB); err != nil {
		return err
	}
	normalize(a)
	normalize(b)
	if d := diff.First(diff.Side{Where: "before the snapshot", State: a}, diff.Side{Where: "after it", State: b}); d != "" {
		return errors.New(d)
	}
	return nil
}

// dropUnarchived removes what a backup does not keep: the indexes of blocking queries, which a restore raises anyway,
// the state of the cluster that restores it, and the spelling by which a service refers to its node.
func dropUnarchived(s *fsm.State) {
	var zero fsm.State
	s.Catalog.Indexes, s.ACL.Index, s.ACL.ListIndexes = nil, 0, nil
	s.Coordinates = coordinate.Dump{Coordinates: s.Coordinates.Coordinates}
	s.Feature, s.Restore = zero.Feature, zero.Restore
	s.Cluster = zero.Cluster
	for i, v := range s.Catalog.Services {
		s.Catalog.Services[i].Node = strings.ToLower(v.Node)
	}
}
