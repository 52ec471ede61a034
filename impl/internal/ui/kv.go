package ui

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"tribune/impl/api"
)

// This file reads and writes keys. The API may refuse some names in a URL, such as those with a control
// character or a trailing space, but transactions and "kv import" can store them. If the URL is refused, the
// UI reads, changes or deletes the key in a transaction. The URL is always tried first, so that blocking
// /v1/kv (http_config.block_endpoints) also applies to the UI.

func kvPath(key string) string { return "/v1/kv/" + url.PathEscape(key) }

// nameRefused reports whether err is the API's rejection of a key name in a URL.
func nameRefused(err error) bool {
	return err != nil &&
		(err.Error() == http.StatusText(http.StatusBadRequest) || strings.HasPrefix(err.Error(), "invalid key name"))
}

func txnCall(op api.TxnKVOp) (call, error) {
	if !utf8.ValidString(op.Key) { // JSON would turn it into another key
		return call{}, errorf(http.StatusBadRequest,
			"Accessing the key %q requires disable_http_unprintable_char_filter, disable_kv_key_validation or both.",
			op.Key)
	}
	body, err := json.Marshal([]api.TxnOp{{KV: &op}})
	return call{method: http.MethodPut, path: "/v1/txn", body: body}, err
}

// entry returns the entry of a key, nil if there is none.
func (v *visit) entry(ctx context.Context, key string) (*api.DirEntry, error) {
	var entries []api.DirEntry
	err := v.get(ctx, kvPath(key), nil, &entries)
	switch {
	case nameRefused(err):
		return v.entryByTxn(ctx, key)
	case statusOf(err) == http.StatusNotFound:
		return nil, nil
	case err != nil || len(entries) == 0:
		return nil, err
	}
	entries[0].Key = key // JSON replaces invalid UTF-8
	return &entries[0], nil
}

func (v *visit) entryByTxn(ctx context.Context, key string) (*api.DirEntry, error) {
	entries, err := v.readByTxn(ctx, api.TxnKVOp{Verb: api.TxnGetOrEmpty, Key: key})
	if len(entries) == 0 || entries[0].ModifyIndex == 0 {
		return nil, err
	}
	return entries[0], nil
}

// tree returns the entries below a folder.
func (v *visit) tree(ctx context.Context, folder string) ([]*api.DirEntry, error) {
	var entries []*api.DirEntry
	err := v.get(ctx, kvPath(folder), url.Values{"recurse": {""}}, &entries)
	switch {
	case nameRefused(err):
		return v.readByTxn(ctx, api.TxnKVOp{Verb: api.TxnGetTree, Key: folder})
	case statusOf(err) == http.StatusNotFound:
		return nil, nil
	}
	return entries, err
}

// readByTxn executes a read in a transaction.
func (v *visit) readByTxn(ctx context.Context, op api.TxnKVOp) ([]*api.DirEntry, error) {
	c, err := txnCall(op)
	if err != nil {
		return nil, err
	}
	var resp api.TxnResponse
	if err := v.read(ctx, c, &resp); err != nil {
		return nil, err
	}
	if len(resp.Errors) > 0 {
		return nil, errorf(http.StatusForbidden, "%s", resp.Errors[0].What)
	}
	var entries []*api.DirEntry
	for _, result := range resp.Results {
		entries = append(entries, result.KV)
	}
	return entries, nil
}

// checkAndSet executes an api.TxnCAS or api.TxnDeleteCAS, and reports whether it succeeded.
// A stale index is not an error.
func (v *visit) checkAndSet(ctx context.Context, op api.TxnKVOp) (ok bool, err error) {
	c := call{method: http.MethodPut, path: kvPath(op.Key), body: op.Value, query: url.Values{
		"cas": {strconv.FormatUint(op.Index, 10)}, "flags": {strconv.FormatUint(op.Flags, 10)},
	}}
	if op.Verb == api.TxnDeleteCAS {
		c.method = http.MethodDelete
	}
	if _, err = v.api.do(ctx, c, &ok); !nameRefused(err) || op.Index == 0 { // a new key needs a valid name
		return ok, err
	}
	return v.writeByTxn(ctx, op)
}

// deleteTree deletes all keys below a folder.
func (v *visit) deleteTree(ctx context.Context, folder string) error {
	c := call{method: http.MethodDelete, path: kvPath(folder)}
	_, err := v.api.do(ctx, c.with("recurse", ""), nil)
	if nameRefused(err) {
		_, err = v.writeByTxn(ctx, api.TxnKVOp{Verb: api.TxnDeleteTree, Key: folder})
	}
	return err
}

// writeByTxn executes a write in a transaction, and reports whether it succeeded. A stale index is not an error.
func (v *visit) writeByTxn(ctx context.Context, op api.TxnKVOp) (bool, error) {
	c, err := txnCall(op)
	if err != nil {
		return false, err
	}
	var resp api.TxnResponse
	if _, err := v.api.do(ctx, c, &resp); err != nil {
		return false, err
	}
	if len(resp.Errors) > 0 && !strings.HasSuffix(resp.Errors[0].What, "index is stale") {
		return false, errorf(http.StatusForbidden, "%s", resp.Errors[0].What)
	}
	return len(resp.Errors) == 0, nil
}

// keys lists the keys below a folder. Unless recursive is set, a subfolder is listed in place of its keys.
func (v *visit) keys(ctx context.Context, folder string, recursive bool) ([]string, error) {
	query := url.Values{"keys": {""}, "escaped": {""}}
	if !recursive {
		query.Set("separator", "/")
	}
	var escaped []string
	err := v.get(ctx, kvPath(folder), query, &escaped)
	for ancestor := folder; nameRefused(err) && ancestor != ""; {
		ancestor = parent(ancestor)
		query.Del("separator")
		err = v.get(ctx, kvPath(ancestor), query, &escaped)
	}
	if err != nil && statusOf(err) != http.StatusNotFound {
		return nil, err
	}
	var keys []string
	for _, e := range escaped {
		key, err := url.PathUnescape(e)
		if err != nil {
			return nil, fmt.Errorf("list keys: %w", err)
		}
		rest, inFolder := strings.CutPrefix(key, folder)
		if name, _, nested := strings.Cut(rest, "/"); nested && !recursive {
			rest = name + "/"
		}
		if inFolder {
			keys = append(keys, folder+rest)
		}
	}
	return slices.Compact(keys), nil
}

// parent returns the folder that holds a key or folder.
func parent(key string) string {
	return key[:strings.LastIndex(strings.TrimSuffix(key, "/"), "/")+1]
}
