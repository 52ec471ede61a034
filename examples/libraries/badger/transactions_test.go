package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"tribune/harness"
)

// transactions adapts the embedded database to the workload of transactions.
func transactions() harness.Workload {
	return harness.Transactions[*badger.DB, *badger.Txn]{
		Isolation: harness.Serializable,
		Open:      open, Close: (*badger.DB).Close,
		Begin: func(_ context.Context, db *badger.DB, readOnly bool) (*badger.Txn, error) {
			return db.NewTransaction(!readOnly), nil
		},
		Get: get, Scan: scan, Commit: commit,
		Put: func(_ context.Context, tx *badger.Txn, key, value string) error {
			return tx.Set([]byte(key), []byte(value))
		},
		Delete: func(_ context.Context, tx *badger.Txn, key string) error { return tx.Delete([]byte(key)) },
		Rollback: func(_ context.Context, tx *badger.Txn) error {
			tx.Discard()
			return nil
		},
	}
}

func get(_ context.Context, tx *badger.Txn, key string) (string, error) {
	item, err := tx.Get([]byte(key))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	value, err := item.ValueCopy(nil)
	return string(value), err
}

func scan(_ context.Context, tx *badger.Txn, from, to string) (entries []harness.Entry, _ error) {
	it := tx.NewIterator(badger.IteratorOptions{})
	defer it.Close()
	for it.Seek([]byte(from)); it.Valid() && string(it.Item().Key()) < to; it.Next() {
		value, err := it.Item().ValueCopy(nil)
		if err != nil {
			return nil, err
		}
		entries = append(entries, harness.Entry{Key: string(it.Item().Key()), Value: string(value)})
	}
	return entries, nil
}

func commit(_ context.Context, tx *badger.Txn) error {
	defer tx.Discard() // Commit leaves a transaction without writes open
	err := tx.Commit()
	if errors.Is(err, badger.ErrConflict) {
		return fmt.Errorf("%w: %w", harness.ErrAborted, err)
	}
	return err
}
