// Command badger serves the values of a Badger database over HTTP.
package main

import (
	"errors"
	"log"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"tribune/examples/values"
)

type store struct{ db *badger.DB }

// Get implements values.Store.
func (s store) Get(key string) (value string, err error) {
	err = s.db.View(func(tx *badger.Txn) error {
		item, err := tx.Get([]byte(key))
		if err != nil {
			return err
		}
		b, err := item.ValueCopy(nil)
		value = strings.TrimRight(string(b), " ")
		return err
	})
	if errors.Is(err, badger.ErrKeyNotFound) {
		return "", nil
	}
	return value, err
}

// Put implements values.Store. It pads values so that a short run fills SSTables. About half of the values exceed
// the value threshold and go to the value log.
func (s store) Put(key, value string) error {
	padding := 900 + 200*int(value[len(value)-1]%2)
	return s.db.Update(func(tx *badger.Txn) error {
		return tx.Set([]byte(key), []byte(value+strings.Repeat(" ", padding)))
	})
}

// open opens a database with sizes at which Badger writes a new SSTable and begins a new value log every few seconds.
func open(dir string) (*badger.DB, error) {
	options := badger.DefaultOptions(dir).WithSyncWrites(true).
		WithMemTableSize(16 << 10).WithValueThreshold(1 << 10).WithValueLogFileSize(1 << 20).WithValueLogMaxEntries(20).
		WithNumLevelZeroTables(2).WithNumCompactors(2).WithBlockCacheSize(1 << 20)
	return badger.Open(options)
}

func main() {
	db, err := open("values")
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(values.Serve(store{db}))
}
