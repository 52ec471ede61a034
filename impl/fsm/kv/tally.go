package kv

import "tribune/impl/store"

// Tally returns a running count of what Count counts.
func Tally(s *store.Store) (*store.Tally, error) { return s.Tally(entries, "id") }
