package catalog

import (
	"tribune/impl/api"
	"tribune/impl/store"
)

// Deprecated: Use [RecordCriticalTimes].
func Note(tx *store.Txn, index uint64, notes []api.CriticalTimeNote) (touched []string, err error) {
	return RecordCriticalTimes(tx, index, notes)
}

// Deprecated: Use [CriticalChecks].
func Spells(tx *store.Txn) ([]api.HealthCheck, error) { return CriticalChecks(tx) }
