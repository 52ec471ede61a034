// Command pogreb serves a database of github.com/akrylysov/pogreb.
package main

import (
	"log"

	"github.com/akrylysov/pogreb"

	"tribune/examples/values"
)

type store struct{ db *pogreb.DB }

// Get implements values.Store.
func (s store) Get(key string) (string, error) {
	value, err := s.db.Get([]byte(key))
	return string(value), err
}

// Put implements values.Store.
func (s store) Put(key, value string) error {
	if err := s.db.Put([]byte(key), []byte(value)); err != nil {
		return err
	}
	return s.db.Sync()
}

// open opens the database twice. A recovery cuts off a partial record, but even the release that fixes the bug then
// appends at the file's old size. The next recovery would stop at that hole, and drop all later writes.
func open(dir string) (*pogreb.DB, error) {
	db, err := pogreb.Open(dir, nil)
	if err != nil {
		return nil, err
	}
	if err := db.Close(); err != nil {
		return nil, err
	}
	return pogreb.Open(dir, nil)
}

func main() {
	db, err := open("db")
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(values.Serve(store{db}))
}
