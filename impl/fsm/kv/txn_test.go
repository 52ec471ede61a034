package kv_test

import (
	"fmt"
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm/kv"
	"tribune/impl/store"
)

// TestTransactionVerbs applies each operation at index 9 to a store that holds a=1, written at index 1;
// b=2, which the session "mine" locked at index 2; and ab=3, written at index 3.
func TestTransactionVerbs(t *testing.T) {
	const unchanged = "a=1 ab=3 b=2(mine)"
	nine := []byte("9")
	for _, c := range []struct {
		op        api.TxnKVOp
		want      string // each entry of the result as key=value@index
		wantStore string // see contents
		wantErr   string
	}{
		{api.TxnKVOp{Verb: "get", Key: "a"}, "a=1@1", unchanged, ""},
		{api.TxnKVOp{Verb: "get", Key: "none"}, "", unchanged, `key "none" doesn't exist`},
		{api.TxnKVOp{Verb: "get-or-empty", Key: "a"}, "a=1@1", unchanged, ""},
		{api.TxnKVOp{Verb: "get-or-empty", Key: "none"}, "none=@0", unchanged, ""},
		{api.TxnKVOp{Verb: "get-tree", Key: ""}, "a=1@1 ab=3@3 b=2@2", unchanged, ""},
		{api.TxnKVOp{Verb: "get-tree", Key: "none"}, "", unchanged, ""},
		{api.TxnKVOp{Verb: "set", Key: "c", Value: nine}, "c=@9", "a=1 ab=3 b=2(mine) c=9", ""},
		{api.TxnKVOp{Verb: "set", Key: "b", Value: nine}, "b=@9", "a=1 ab=3 b=9(mine)", ""},
		{api.TxnKVOp{Verb: "cas", Key: "a", Index: 1, Value: nine}, "a=@9", "a=9 ab=3 b=2(mine)", ""},
		{api.TxnKVOp{Verb: "cas", Key: "a", Index: 7}, "", unchanged, `failed to set key "a", index is stale`},
		{api.TxnKVOp{Verb: "lock", Key: "a", Session: "s", Value: nine}, "a=@9", "a=9(s) ab=3 b=2(mine)", ""},
		{api.TxnKVOp{Verb: "lock", Key: "b", Session: "s"}, "", unchanged, `failed to lock key "b", lock is already held`},
		{api.TxnKVOp{Verb: "lock", Key: "b"}, "", unchanged, "missing session"},
		{api.TxnKVOp{Verb: "unlock", Key: "b", Session: "mine", Value: nine}, "b=@9", "a=1 ab=3 b=9", ""},
		{api.TxnKVOp{Verb: "unlock", Key: "b", Session: "s"}, "", unchanged,
			`failed to unlock key "b", lock isn't held, or is held by another session`},
		{api.TxnKVOp{Verb: "delete", Key: "a"}, "", "ab=3 b=2(mine)", ""},
		{api.TxnKVOp{Verb: "delete-tree", Key: "a"}, "", "b=2(mine)", ""},
		{api.TxnKVOp{Verb: "delete-cas", Key: "a", Index: 1}, "", "ab=3 b=2(mine)", ""},
		{api.TxnKVOp{Verb: "delete-cas", Key: "a", Index: 2}, "", unchanged, `failed to delete key "a", index is stale`},
		{api.TxnKVOp{Verb: "check-index", Key: "a", Index: 1}, "a=@1", unchanged, ""},
		{api.TxnKVOp{Verb: "check-index", Key: "a", Index: 2}, "", unchanged,
			`failed index check for key "a", current modify index 1 != 2`},
		{api.TxnKVOp{Verb: "check-index", Key: "none", Index: 2}, "", unchanged,
			`failed to check index, key "none" doesn't exist`},
		{api.TxnKVOp{Verb: "check-session", Key: "b", Session: "mine"}, "b=@2", unchanged, ""},
		{api.TxnKVOp{Verb: "check-session", Key: "a", Session: "mine"}, "", unchanged,
			`failed session check for key "a", current session "" != "mine"`},
		{api.TxnKVOp{Verb: "check-session", Key: "none"}, "", unchanged, `failed to check session, key "none" doesn't exist`},
		{api.TxnKVOp{Verb: "check-not-exists", Key: "none"}, "", unchanged, ""},
		{api.TxnKVOp{Verb: "check-not-exists", Key: "a"}, "", unchanged, `key "a" exists`},
		{api.TxnKVOp{Verb: "frob", Key: "a"}, "", unchanged, `unknown KV verb "frob"`},
	} {
		s := newStore(t)
		apply(t, s, 1, api.KVSet, api.DirEntry{Key: "a", Value: []byte("1")})
		apply(t, s, 2, api.KVLock, api.DirEntry{Key: "b", Value: []byte("2"), Session: "mine"})
		apply(t, s, 3, api.KVSet, api.DirEntry{Key: "ab", Value: []byte("3")})
		tx := s.Write()
		found, err := kv.Step(tx, 9, c.op, 9)
		if got := contents(t, tx); got != c.wantStore {
			t.Errorf("after Step(%+v), the store holds %q, want %q", c.op, got, c.wantStore)
		}
		tx.Abort()
		var got []string
		for _, e := range found {
			got = append(got, fmt.Sprintf("%s=%s@%d", e.Key, e.Value, e.ModifyIndex))
		}
		if strings.Join(got, " ") != c.want || (err == nil) != (c.wantErr == "") ||
			err != nil && err.Error() != c.wantErr {
			t.Errorf("Step(%+v) = %q, %v; want %q, %q", c.op, got, err, c.want, c.wantErr)
		}
	}
}

// contents returns each entry of the store as key=value, followed by its session in parentheses if it is locked.
func contents(t *testing.T, tx *store.Txn) string {
	t.Helper()
	_, entries, err := kv.List(tx, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, e := range entries {
		text := fmt.Sprintf("%s=%s", e.Key, e.Value)
		if e.Session != "" {
			text += "(" + e.Session + ")"
		}
		all = append(all, text)
	}
	return strings.Join(all, " ")
}
