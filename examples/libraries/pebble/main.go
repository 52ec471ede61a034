// Command pebble serves the values of a Pebble database over HTTP.
package main

import (
	"errors"
	"log"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"tribune/examples/values"
)

// store blocks all reads while a write is in progress. Pebble itself makes a write visible before it is
// durable, so a crash could undo a write that was already read.
type store struct {
	db *pebble.DB
	mu sync.RWMutex
}

// Get implements values.Store.
func (s *store) Get(key string) (string, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	value, closer, err := s.db.Get([]byte(key))
	if errors.Is(err, pebble.ErrNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return string(value), closer.Close()
}

// Put implements values.Store.
func (s *store) Put(key, value string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.db.Set([]byte(key), []byte(value), pebble.Sync)
}

func main() {
	// Pebble retries a failed flush immediately and forever, so exit on a background error, such as a full disk.
	events := &pebble.EventListener{BackgroundError: func(err error) { log.Fatal(err) }}
	db, err := pebble.Open("values", &pebble.Options{EventListener: events})
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(values.Serve(&store{db: db}))
}
