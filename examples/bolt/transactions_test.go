package main

import (
	"context"
	"errors"
	"log"
	"syscall"

	"go.etcd.io/bbolt"

	"tribune/harness"
)

// A txn is a transaction of a store.
type txn struct {
	*bbolt.Tx
	store *store
}

// transactions adapts the embedded database to the workload of transactions.
func transactions() harness.Workload {
	return harness.Transactions[*store, txn]{
		Isolation: harness.Serializable,
		Open: func(string) (*store, error) { // the directory is also the working directory
			db, err := open()
			return &store{db: db}, err
		},
		Close: func(s *store) error { return s.db.Close() },
		Begin: begin, Scan: scan, Commit: commit,
		Get: func(_ context.Context, tx txn, key string) (string, error) {
			return string(tx.Bucket(bucket).Get([]byte(key))), nil
		},
		Put: func(_ context.Context, tx txn, key, value string) error {
			return tx.Bucket(bucket).Put([]byte(key), []byte(value))
		},
		Delete:   func(_ context.Context, tx txn, key string) error { return tx.Bucket(bucket).Delete([]byte(key)) },
		Rollback: func(_ context.Context, tx txn) error { return tx.Rollback() },
	}
}

func begin(_ context.Context, s *store, readOnly bool) (txn, error) {
	if readOnly { // it must not see a commit that is not durable yet
		s.mu.RLock()
		defer s.mu.RUnlock()
	}
	tx, err := s.db.Begin(!readOnly)
	return txn{tx, s}, err
}

func scan(_ context.Context, tx txn, from, to string) (entries []harness.Entry, _ error) {
	c := tx.Bucket(bucket).Cursor()
	for key, value := c.Seek([]byte(from)); key != nil && string(key) < to; key, value = c.Next() {
		entries = append(entries, harness.Entry{Key: string(key), Value: string(value)})
	}
	return entries, nil
}

func commit(_ context.Context, tx txn) error {
	if !tx.Writable() {
		return tx.Rollback()
	}
	tx.store.mu.Lock()
	defer tx.store.mu.Unlock()
	err := tx.Commit()
	if errors.Is(err, syscall.EIO) { // see store.Put
		log.Fatal(err)
	}
	return err
}
