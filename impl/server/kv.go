package server

import (
	"context"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/authz"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
)

// kvGet reads a key, or all keys under a prefix.
func (s *Server) kvGet(ctx context.Context, c *call, r api.KVRequest) (api.KVResponse, error) {
	var resp api.KVResponse
	err := s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, ws store.WatchSet) (index uint64, found bool, err error) {
			resp.Entries = nil
			if r.Recurse {
				s.listSlots <- struct{}{}
				index, resp.Entries, err = kv.List(tx, ws, r.Key)
				resp.Entries = authz.Filter(c.Permissions, &resp.QueryMeta, resp.Entries, authz.EntryVisible)
				<-s.listSlots
				return index, len(resp.Entries) > 0, err
			}
			index, entry, err := kv.Get(tx, ws, r.Key)
			if entry != nil {
				resp.Entries = []*api.DirEntry{entry}
			}
			return index, entry != nil, err
		})
	return resp, err
}

// kvKeys lists keys under a prefix.
func (s *Server) kvKeys(ctx context.Context, c *call, r api.KVKeysRequest) (api.KVKeysResponse, error) {
	var resp api.KVKeysResponse
	err := s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, ws store.WatchSet) (index uint64, found bool, err error) {
			index, entries, err := kv.List(tx, ws, r.Prefix)
			entries = authz.Filter(c.Permissions, &resp.QueryMeta, entries, authz.EntryVisible)
			resp.Keys = kv.KeysOf(entries, r.Prefix, r.Separator)
			return index, len(resp.Keys) > 0, err
		})
	return resp, err
}

func (s *Server) prepareKV(_ *call, r *api.KVApplyRequest) error {
	if r.Entry.Key == "" && r.Op != api.KVDeleteTree {
		return fault.New(fault.Invalid, "Must provide key")
	}
	if limit := s.config.Limits.MaxValueSize; len(r.Entry.Value) > limit {
		return fault.New(fault.TooLarge, "Value exceeds %d byte limit", limit)
	}
	return nil
}

func (s *Server) kvApply(ctx context.Context, c *call, r api.KVApplyRequest) (api.KVApplyResponse, error) {
	if r.Op == api.KVLock {
		var err error
		if r.AsOf, err = session.Index(s.fsm.Store().Read()); err != nil {
			return api.KVApplyResponse{}, err
		}
		if s.lockDelays.active(r.Entry.Key) {
			return api.KVApplyResponse{}, s.confirm(ctx, c.ended) // the lock-delay may have ended on a newer leader
		}
	}
	index, response, err := s.commitAs(ctx, c, fsm.KVSType, &r)
	if err != nil {
		return api.KVApplyResponse{}, err
	}
	ok, _ := response.(bool)
	return api.KVApplyResponse{OK: ok, Index: index}, nil
}
