package fsm

import (
	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/coordinate"
	"tribune/impl/store"
)

// applyCoordinates stores the coordinates of nodes that are in the catalog. It ignores nodes that
// were deregistered meanwhile.
func applyCoordinates(tx *store.Txn, index uint64, r api.CoordinateBatch) error {
	for _, c := range r.Updates {
		node, err := catalog.Find(tx, c.Node)
		if err != nil {
			return err
		}
		if node == nil {
			continue
		}
		c.Node = node.Node
		if err := coordinate.Put(tx, index, c); err != nil {
			return err
		}
	}
	return nil
}

// dropCoordinate removes the coordinates of a node, unless it is still in the catalog.
func dropCoordinate(tx *store.Txn, index uint64, node string) error {
	n, err := catalog.Find(tx, node)
	if err != nil || n != nil {
		return err
	}
	return coordinate.Forget(tx, index, node)
}
