package ui

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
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
	return isUnprintable(err) || err != nil && strings.HasPrefix(err.Error(), "invalid key name")
}

// isUnprintable reports whether err is the API's rejection of a URL with an unprintable character, which gives no reason.
func isUnprintable(err error) bool {
	return err != nil && err.Error() == http.StatusText(http.StatusBadRequest)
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
	var entry api.DirEntry
	err := readByTxn(ctx, v, api.TxnKVOp{Verb: api.TxnGetOrEmpty, Key: key}, func(e api.DirEntry) { entry = e })
	if err != nil || entry.ModifyIndex == 0 {
		return nil, err
	}
	return &entry, nil
}

// entryState is an entry without its key and value. The values of a folder may be most of the store.
type entryState struct {
	CreateIndex uint64
	Session     string
}

// eachEntry passes the state of each entry below a folder to use.
func (v *visit) eachEntry(ctx context.Context, folder string, use func(entryState)) error {
	err := v.get(ctx, kvPath(folder), url.Values{"recurse": {""}}, eachItem(use))
	switch {
	case nameRefused(err):
		return readByTxn(ctx, v, api.TxnKVOp{Verb: api.TxnGetTree, Key: folder}, use)
	case statusOf(err) == http.StatusNotFound:
		return nil
	}
	return err
}

// readByTxn executes a read in a transaction, and passes each entry to use.
func readByTxn[Entry api.DirEntry | entryState](ctx context.Context, v *visit, op api.TxnKVOp, use func(Entry)) error {
	c, err := txnCall(op)
	if err != nil {
		return err
	}
	var failures []api.TxnError
	err = v.read(ctx, c, objectFields(map[string]any{
		"Results": eachItem(func(result struct{ KV Entry }) { use(result.KV) }),
		"Errors":  &failures,
	}))
	if err == nil && len(failures) > 0 {
		return errorf(http.StatusForbidden, "%s", failures[0].What)
	}
	return err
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
	_, err = v.api.do(ctx, c, &ok)
	isNew := op.Index == 0 // a new key needs a valid name
	switch {
	case isNew && isUnprintable(err):
		return false, errorf(http.StatusBadRequest,
			"The name %q has a character that is not printable, such as a tab or a no-break space.", op.Key)
	case isNew || !nameRefused(err):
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

// eachKey passes the keys below a folder to use, in order. Unless recursive is set, it passes a subfolder in place
// of its keys.
func (v *visit) eachKey(ctx context.Context, folder string, recursive bool, use func(key string)) error {
	var previous string
	var escapeErr error
	decode := eachItem(func(escaped string) {
		key, err := url.PathUnescape(escaped)
		if err != nil {
			escapeErr = fmt.Errorf("list keys: %w", err)
			return
		}
		// The list may be that of an ancestor, with all its keys.
		rest, inFolder := strings.CutPrefix(key, folder)
		if name, _, nested := strings.Cut(rest, "/"); nested && !recursive {
			key = folder + name + "/"
		}
		if inFolder && key != previous {
			use(key)
			previous = key
		}
	})

	query := url.Values{"keys": {""}, "escaped": {""}}
	if !recursive {
		query.Set("separator", "/")
	}
	err := v.get(ctx, kvPath(folder), query, decode)
	for ancestor := folder; nameRefused(err) && ancestor != ""; {
		ancestor = parent(ancestor)
		query.Del("separator")
		err = v.get(ctx, kvPath(ancestor), query, decode)
	}
	if err != nil && statusOf(err) != http.StatusNotFound {
		return err
	}
	return escapeErr
}

// parent returns the folder that holds a key or folder.
func parent(key string) string {
	return key[:strings.LastIndex(strings.TrimSuffix(key, "/"), "/")+1]
}
