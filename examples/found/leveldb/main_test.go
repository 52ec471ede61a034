// Package leveldb tests a database of github.com/syndtr/goleveldb.
package leveldb

import (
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
			Open: func(dir string) (*leveldb.DB, error) { return leveldb.OpenFile(dir, nil) },
			Get:  func(db *leveldb.DB, key []byte) ([]byte, error) { return db.Get(key, nil) },
			Put: func(db *leveldb.DB, key, value []byte) error {
				return db.Put(key, value, &opt.WriteOptions{Sync: true})
			},
			NotFound: leveldb.ErrNotFound,
		},
		Disk: simdisk.Options{Ordered: true},
	}}
}

// The bug is described in docs/results/bugs-found.md.
func TestBug(t *testing.T) { client.Finds(t, systems(), "leveldb") }
