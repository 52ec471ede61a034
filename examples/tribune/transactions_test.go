//go:build interop

package tribune

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/consul/api"

	"tribune/harness"
)

// A txn is an optimistic transaction. It reads key by key and keeps its writes. Its commit is one request to /v1/txn, which
// applies them only if no key has changed since it was read. No verb guards a range, so there are no scans.
type txn struct {
	kv      *api.KV
	indexes map[string]uint64 // of the keys that it has read; 0 if a key was missing
	values  map[string]string // what it has read or written; "" for a missing key
	written map[string]bool
}

func transactions() harness.Transactions[*api.Client, *txn] {
	return harness.Transactions[*api.Client, *txn]{
		Isolation: harness.Serializable,
		Connect:   connect,
		Begin: func(_ context.Context, c *api.Client, _ bool) (*txn, error) {
			return &txn{c.KV(), map[string]uint64{}, map[string]string{}, map[string]bool{}}, nil
		},
		Get: getInTxn, Put: putInTxn, Commit: commit,
		Delete:   func(ctx context.Context, tx *txn, key string) error { return putInTxn(ctx, tx, key, "") },
		Rollback: func(context.Context, *txn) error { return nil },
	}
}

func getInTxn(ctx context.Context, tx *txn, key string) (string, error) {
	if value, isKnown := tx.values[key]; isKnown {
		return value, nil
	}
	pair, _, err := tx.kv.Get(key, reading(ctx))
	if err != nil {
		return "", err
	}
	if pair == nil {
		pair = &api.KVPair{}
	}
	tx.indexes[key], tx.values[key] = pair.ModifyIndex, string(pair.Value)
	return tx.values[key], nil
}

func putInTxn(_ context.Context, tx *txn, key, value string) error {
	tx.values[key], tx.written[key] = value, true
	return nil
}

func commit(ctx context.Context, tx *txn) error {
	var ops api.KVTxnOps
	for _, key := range slices.Sorted(maps.Keys(tx.values)) {
		ops = append(ops, tx.opsOn(key)...)
	}
	ok, response, _, err := tx.kv.Txn(ops, reading(ctx))
	if err == nil && !ok {
		return fmt.Errorf("%w: %s", harness.ErrAborted, response.Errors[0].What)
	}
	return err
}

// opsOn returns the part of the commit that concerns a key.
func (tx *txn) opsOn(key string) (ops api.KVTxnOps) {
	index, isRead := tx.indexes[key]
	value := tx.values[key]
	isPut := tx.written[key] && value != ""
	switch {
	case isPut && isRead:
		return api.KVTxnOps{{Verb: api.KVCAS, Key: key, Value: []byte(value), Index: index}}
	case isPut:
		return api.KVTxnOps{{Verb: api.KVSet, Key: key, Value: []byte(value)}}
	case isRead && index == 0:
		ops = append(ops, &api.KVTxnOp{Verb: api.KVCheckNotExists, Key: key})
	case isRead:
		ops = append(ops, &api.KVTxnOp{Verb: api.KVCheckIndex, Key: key, Index: index})
	}
	if tx.written[key] { // delete-cas would also succeed if the key were gone
		ops = append(ops, &api.KVTxnOp{Verb: api.KVDelete, Key: key})
	}
	return ops
}
