package fsm

import (
	"errors"

	"tribune/impl/api/clusterid"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// clusterIndex is the name under which the store's table of indexes holds the cluster's ID.
const clusterIndex = "cluster"

// ClusterID returns the cluster's ID, which is clusterid.None before the first command of ClusterIDType.
func ClusterID(tx *store.Txn) (clusterid.ID, error) {
	id, err := tx.Index(clusterIndex)
	return clusterid.ID(id), err
}

func importClusterID(tx *store.Txn, id clusterid.ID) error {
	return tx.SetIndex(clusterIndex, uint64(id))
}

// applyClusterID sets the cluster's ID, unless it has one, and enables the features up to feature.ClusterID.
func applyClusterID(tx *store.Txn, index uint64, id clusterid.ID) error {
	if feature.ClusterID.Enabled(tx) {
		return nil
	}
	if err := aclstate.SplitIndex(tx, index, struct{}{}); err != nil {
		return err
	}
	return errors.Join(feature.Enable(tx, feature.ClusterID), importClusterID(tx, id))
}

// ReplaceClusterID changes the cluster's ID. It bypasses the log, so only a recovery may call it, which replaces the log by
// a snapshot.
func (f *FSM) ReplaceClusterID(id clusterid.ID) error {
	tx := f.store.Write()
	defer tx.Abort()
	if err := tx.ReplaceIndex(clusterIndex, uint64(id)); err != nil {
		return err
	}
	tx.Commit()
	return nil
}
