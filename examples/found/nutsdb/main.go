// Command nutsdb serves a database of github.com/nutsdb/nutsdb.
package main

import (
	"errors"
	"log"
	"strings"

	"github.com/nutsdb/nutsdb"

	"tribune/examples/values"
)

const bucket = "values"

type store struct{ db *nutsdb.DB }

// Get implements values.Store.
func (s store) Get(key string) (value string, err error) {
	err = s.db.View(func(tx *nutsdb.Tx) error {
		e, err := tx.Get(bucket, []byte(key))
		if err == nil {
			value = string(e.Value)
		}
		return err
	})
	if errors.Is(err, nutsdb.ErrKeyNotFound) || err != nil && strings.Contains(err.Error(), "not found") {
		return "", nil
	}
	return value, err
}

// Put implements values.Store.
func (s store) Put(key, value string) error {
	return s.db.Update(func(tx *nutsdb.Tx) error { return tx.Put(bucket, []byte(key), []byte(value), nutsdb.Persistent) })
}

func main() {
	db, err := nutsdb.Open(nutsdb.DefaultOptions, nutsdb.WithDir("db"), nutsdb.WithSegmentSize(1<<20),
		nutsdb.WithEntryIdxMode(nutsdb.HintKeyAndRAMIdxMode))
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(values.Serve(store{db}))
}
