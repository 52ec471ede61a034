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

func main() {
	db, err := pogreb.Open("db", nil)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(values.Serve(store{db}))
}
