// Package leveldb tests a database of github.com/syndtr/goleveldb.
package leveldb

import (
	"log"
	"testing"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	return harness.Systems{"leveldb": {
		Nodes: []string{"a", "b"},
		Workload: harness.Library[*leveldb.DB]{
			Open:     func(dir string) (*leveldb.DB, error) { return leveldb.OpenFile(dir, nil) },
			Get:      func(db *leveldb.DB, key []byte) ([]byte, error) { return db.Get(key, nil) },
			Put:      put,
			NotFound: leveldb.ErrNotFound,
		},
		Disk: simdisk.Options{Ordered: true},
	}}
}

// put exits if a write fails. Even the release that fixes the bug continues its journal after a failed sync, and then
// loses later writes in a recovery.
func put(db *leveldb.DB, key, value []byte) error {
	if err := db.Put(key, value, &opt.WriteOptions{Sync: true}); err != nil {
		log.Fatal(err)
	}
	return nil
}

// The bug is described in docs/results/bugs-found.md.
func TestBug(t *testing.T) { client.Finds(t, systems(), "leveldb") }
