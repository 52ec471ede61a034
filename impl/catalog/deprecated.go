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

// Deprecated: Use [CheckRequirements].
func Support(tx *store.Txn, node string, required []string) error {
	return CheckRequirements(tx, node, required)
}

// Deprecated: Use [ResolveNodeName].
func Named(tx *store.Txn, nameOrID string) (string, error) { return ResolveNodeName(tx, nameOrID) }

// Deprecated: Use [ApplyTxnOp].
func Step(tx *store.Txn, index uint64, op api.TxnOp) ([]api.TxnResult, []string, error) {
	return ApplyTxnOp(tx, index, op)
}

// CountInstances returns the number of service instances.
//
// Deprecated: Use [TallyInstances].
func CountInstances(tx *store.Txn) (int, error) { return tx.Count(services) }
