package kv

import (
	"time"

	"tribune/impl/store"
)

// Deprecated: Use [PreserveLockGuarantees].
func Supersede(tx *store.Txn, index uint64, old Dump, lockDelays map[string]time.Duration) ([]Freed, error) {
	return PreserveLockGuarantees(tx, index, old, lockDelays)
}
