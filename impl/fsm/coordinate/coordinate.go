// Package coordinate stores the network coordinates of nodes: points in a space where distance estimates
// round trip time. It defines their table, and changes and reads it within a store transaction
// (Consul API: Coordinates). Agents compute their coordinates from gossip probes (F. Dabek
// et al., "Vivaldi: A Decentralized Network Coordinate System", 2004); this package only stores and
// compares them.
//
// Package fsm ignores coordinate updates for nodes that are not in the catalog.
package coordinate

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/hashicorp/go-memdb"
	"github.com/hashicorp/serf/coordinate"

	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/store"
)

const (
	coordinates = "coordinates"
	removals    = "coordinates gone" // names the blocking-query index of nodes without coordinates
)

// indexName returns the name under which the store keeps one node's blocking-query index.
func indexName(node string) string { return coordinates + "." + names.Fold(node) }

// Tables returns the schema of this package's table. Rows never change once inserted.
func Tables() []*memdb.TableSchema {
	return []*memdb.TableSchema{{Name: coordinates, Indexes: map[string]*memdb.IndexSchema{
		"id": {Name: "id", Unique: true, Indexer: store.Key(func(row any) []string {
			c := row.(*api.NodeCoordinate)
			return []string{c.Node, c.Segment}
		})},
	}}}
}

// Check returns an error for an invalid coordinate: it must have serf's default number of dimensions,
// and no infinity or NaN. The error texts are Consul's.
func Check(c *api.Coordinate) error {
	switch reference := coordinate.NewCoordinate(coordinate.DefaultConfig()); {
	case c == nil || !(*coordinate.Coordinate)(c).IsValid():
		return errors.New("invalid coordinate")
	case !reference.IsCompatibleWith((*coordinate.Coordinate)(c)):
		return errors.New("incompatible coordinate")
	}
	return nil
}

// Unknown is the distance to a node without a coordinate: greater than any other.
const Unknown = time.Duration(math.MaxInt64)

// Distance estimates the round trip time between two nodes from the first pair of their valid
// coordinates that is in the same network segment. It returns Unknown if there is no such pair, or if
// the distance is negative or overflows a time.Duration.
func Distance(a, b []api.NodeCoordinate) time.Duration {
	for _, x := range a {
		for _, y := range b {
			if x.Segment != y.Segment || Check(x.Coord) != nil || Check(y.Coord) != nil {
				continue
			}
			d := (*coordinate.Coordinate)(x.Coord).DistanceTo((*coordinate.Coordinate)(y.Coord))
			if d < 0 { // an overflow, or negative heights
				return Unknown
			}
			return d
		}
	}
	return Unknown
}

// Put stores the coordinate of a node.
func Put(tx *store.Txn, index uint64, c api.NodeCoordinate) error {
	if err := tx.Insert(coordinates, &c); err != nil {
		return fmt.Errorf("coordinate: store the coordinate of %q: %w", c.Node, err)
	}
	if err := tx.SetIndex(indexName(c.Node), index); err != nil {
		return err
	}
	return tx.SetIndex(coordinates, index)
}

// Forget removes the coordinates of a node.
func Forget(tx *store.Txn, index uint64, node string) error {
	found, err := list(tx, node)
	if err != nil || len(found) == 0 {
		return err
	}
	for _, c := range found {
		if err := tx.Delete(coordinates, &c); err != nil {
			return fmt.Errorf("coordinate: remove the coordinate of %q: %w", node, err)
		}
	}
	if err := tx.DropIndex(indexName(node)); err != nil {
		return err
	}
	if err := tx.SetIndex(removals, index); err != nil {
		return err
	}
	return tx.SetIndex(coordinates, index)
}

// list returns the coordinates of all nodes, or only of the one with the given name.
func list(tx *store.Txn, node ...any) ([]api.NodeCoordinate, error) {
	rows, err := tx.Get(coordinates, "id_prefix", node...)
	if err != nil {
		return nil, fmt.Errorf("coordinate: %w", err)
	}
	var found []api.NodeCoordinate
	for r := rows.Next(); r != nil; r = rows.Next() {
		found = append(found, *r.(*api.NodeCoordinate))
	}
	return found, nil
}

// Nodes lists the coordinates of all nodes, sorted by name, with the index for a blocking query. It adds
// the channels to watch to ws.
func Nodes(tx *store.Txn, ws store.WatchSet) (uint64, []api.NodeCoordinate, error) {
	index, err := tx.Watch(ws, coordinates)
	if err != nil {
		return 0, nil, err
	}
	found, err := list(tx)
	return index, found, err
}

// Node is like Nodes, for one node. If it has a coordinate, changes of other nodes do not wake its watchers.
func Node(tx *store.Txn, ws store.WatchSet, node string) (uint64, []api.NodeCoordinate, error) {
	index, err := tx.Watch(ws, indexName(node))
	if err == nil && index == 0 {
		index, err = tx.Index(removals)
	}
	if err != nil {
		return 0, nil, err
	}
	found, err := Find(tx, node)
	return index, found, err
}

// Find lists the coordinates of a node, one for each network segment.
func Find(tx *store.Txn, node string) ([]api.NodeCoordinate, error) { return list(tx, node) }

// Dump is the complete content of the table, sorted by node.
type Dump struct {
	Coordinates []api.NodeCoordinate
	Indexes     []uint64 // Indexes[i] is the blocking-query index of the node of Coordinates[i]
	Index       uint64
	Gone        uint64 // index of the last removal of a node's coordinates
}

// Export returns the content of the table.
func Export(tx *store.Txn) (Dump, error) {
	index, found, err := Nodes(tx, nil)
	d := Dump{Coordinates: found, Index: index}
	for _, c := range found {
		if err == nil {
			index, err = tx.Index(indexName(c.Node))
			d.Indexes = append(d.Indexes, index)
		}
	}
	if err == nil {
		d.Gone, err = tx.Index(removals)
	}
	return d, err
}

// Import fills an empty table with a Dump.
func Import(tx *store.Txn, d Dump) error {
	for i, c := range d.Coordinates {
		if i >= len(d.Indexes) {
			return fmt.Errorf("coordinate: %d coordinates and %d indexes", len(d.Coordinates), len(d.Indexes))
		}
		if err := Put(tx, d.Indexes[i], c); err != nil {
			return err
		}
	}
	if err := tx.SetIndex(removals, d.Gone); err != nil {
		return err
	}
	return tx.SetIndex(coordinates, d.Index)
}
