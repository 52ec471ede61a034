//go:build interop

package tribune

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/consul/api"

	"tribune/harness"
)

// store adapts Consul's client to the workload of a store. The revision of an entry is its ModifyIndex. Responses do not
// have the index of the whole store, so most functions return 0 for it.
func store() harness.Store[*api.Client] {
	return harness.Store[*api.Client]{
		Connect: connect, Get: get, Put: put, Delete: remove, CompareAndSwap: swap, Watch: watch,
		Prefixes: true, Coalesces: true,
	}
}

// query returns the entry of a key or the entries of a prefix, and the index for a blocking query.
func query(c *api.Client, key string, prefix bool, options *api.QueryOptions) (entries []harness.Entry, index int64, err error) {
	var pairs api.KVPairs
	var meta *api.QueryMeta
	if prefix {
		pairs, meta, err = c.KV().List(key, options)
	} else {
		pairs = make(api.KVPairs, 1)
		pairs[0], meta, err = c.KV().Get(key, options)
	}
	if err != nil {
		return nil, 0, err
	}
	for _, p := range pairs {
		if p != nil {
			entries = append(entries, harness.Entry{Key: p.Key, Value: string(p.Value), Revision: int64(p.ModifyIndex)})
		}
	}
	return entries, int64(meta.LastIndex), nil
}

func get(ctx context.Context, c *api.Client, r harness.Read) ([]harness.Entry, int64, error) {
	entries, _, err := query(c, r.Key, r.Prefix, reading(ctx))
	return entries, 0, err
}

// put writes in a transaction, whose response has the index of the write.
func put(ctx context.Context, c *api.Client, key, value string) (int64, error) {
	ok, response, _, err := c.KV().Txn(api.KVTxnOps{{Verb: api.KVSet, Key: key, Value: []byte(value)}}, reading(ctx))
	if err != nil {
		return 0, err
	}
	if !ok {
		return 0, fmt.Errorf("%w: %s", harness.ErrNotApplied, response.Errors[0].What)
	}
	return int64(response.Results[0].ModifyIndex), nil
}

// remove deletes in a transaction that fails if the key does not exist.
func remove(ctx context.Context, c *api.Client, key string) (bool, int64, error) {
	existed, _, _, err := c.KV().Txn(api.KVTxnOps{{Verb: api.KVGet, Key: key}, {Verb: api.KVDelete, Key: key}}, reading(ctx))
	return existed, 0, err
}

func swap(ctx context.Context, c *api.Client, on harness.Condition, value string) (bool, int64, error) {
	swapped, _, err := c.KV().CAS(&api.KVPair{Key: on.Key, Value: []byte(value), ModifyIndex: uint64(on.Revision)}, writing(ctx))
	return swapped, 0, err
}

// watch repeats a blocking query, and delivers the differences between its results.
func watch(ctx context.Context, c *api.Client, w harness.Watch, deliver func(harness.WatchResponse)) error {
	last := max(w.Revision-1, 0)
	var old []harness.Entry
	if !w.Prefix {
		old = []harness.Entry{{Key: w.Key}} // it may have existed before the start
	}
	for {
		options := reading(ctx)
		options.WaitIndex = uint64(last)
		entries, index, err := query(c, w.Key, w.Prefix, options)
		if err != nil {
			return err
		}
		if index <= last { // the wait has timed out
			continue
		}
		var events []harness.Event
		for _, e := range entries {
			if e.Revision > last {
				events = append(events, harness.Event{Key: e.Key, Value: e.Value, Revision: e.Revision})
			}
		}
		for _, e := range old {
			if !slices.ContainsFunc(entries, func(now harness.Entry) bool { return now.Key == e.Key }) {
				events = append(events, harness.Event{Key: e.Key, Revision: index, Deleted: true})
			}
		}
		deliver(harness.WatchResponse{Events: events})
		old, last = entries, index
	}
}
