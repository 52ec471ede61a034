package main

import (
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/hashicorp/consul/api"
)

func (s *service) read(w http.ResponseWriter, r *http.Request) {
	t := s.term.Load()
	if t == nil {
		http.Error(w, "not the leader", http.StatusServiceUnavailable)
		return
	}
	key := valuePrefix + r.PathValue("key")
	if *cache { // the bug: the lock may have passed on
		stored, _ := t.values.Load(key)
		value, _ := stored.([]byte)
		_, _ = w.Write(value) // the client notices an error
		return
	}
	pair, err := s.asLeader(r.Context(), t, &api.KVTxnOp{Verb: api.KVGetOrEmpty, Key: key})
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	_, _ = w.Write(pair.Value)
}

func (s *service) write(w http.ResponseWriter, r *http.Request) {
	t := s.term.Load()
	if t == nil {
		http.Error(w, "not the leader", http.StatusServiceUnavailable)
		return
	}
	key := valuePrefix + r.PathValue("key")
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	t.writing.Lock()
	defer t.writing.Unlock()
	if _, err := s.asLeader(r.Context(), t, &api.KVTxnOp{Verb: api.KVSet, Key: key, Value: value}); err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	t.values.Store(key, value)
}

// asLeader executes an operation in a transaction that fails unless the term's session still holds the lock.
func (s *service) asLeader(ctx context.Context, t *term, op *api.KVTxnOp) (*api.KVPair, error) {
	ops := api.TxnOps{{KV: &api.KVTxnOp{Verb: api.KVCheckSession, Key: lockKey, Session: t.session}}, {KV: op}}
	ok, response, _, err := s.consul.Txn().Txn(ops, (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
	if err != nil {
		return nil, err
	}
	if !ok {
		t.end() // the check has failed
		return nil, errors.New(response.Errors[0].What)
	}
	return response.Results[1].KV, nil
}
