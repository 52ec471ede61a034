package kv_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm/kv"
	"tribune/impl/store"
)

// TestLockAndUnlock applies a sequence of writes to one key, and checks its entry after each.
func TestLockAndUnlock(t *testing.T) {
	s := newStore(t)
	index := uint64(10)
	for _, step := range []struct {
		op      api.KVOp
		session string
		ok      bool
		want    string // value, session, LockIndex, ModifyIndex
	}{
		{api.KVUnlock, "a", false, "none"},
		{api.KVLock, "a", true, "lock a 1 12"},
		{api.KVLock, "b", false, "lock a 1 12"},
		{api.KVLock, "a", true, "lock a 1 12"}, // repeated: nothing changes
		{api.KVSet, "", true, "set a 1 15"},
		{api.KVLock, "a", true, "lock a 1 16"}, // repeated with another value: LockIndex stays
		{api.KVUnlock, "b", false, "lock a 1 16"},
		{api.KVUnlock, "a", true, "unlock  1 18"},
		{api.KVLock, "b", true, "lock b 2 19"},
		{api.KVDelete, "", true, "none"},
		{api.KVLock, "b", true, "lock b 1 21"},
	} {
		index++
		if ok := apply(t, s, index, step.op, api.DirEntry{Key: "k", Value: []byte(step.op),
			Session: step.session}); ok != step.ok {
			t.Errorf("Apply(%s) by session %q at index %d = %t, want %t", step.op, step.session, index, ok, step.ok)
		}
		_, e, err := kv.Get(s.Read(), nil, "k")
		if err != nil {
			t.Fatal(err)
		}
		got := "none"
		if e != nil {
			got = fmt.Sprintf("%s %s %d %d", e.Value, e.Session, e.LockIndex, e.ModifyIndex)
		}
		if got != step.want {
			t.Errorf("Get(k) after %s by session %q at index %d = %s, want %s",
				step.op, step.session, index, got, step.want)
		}
	}
}

func TestRepeatedLockRaisesIndexOnlyForNewValueOrFlags(t *testing.T) {
	s := newStore(t)
	for i, step := range []struct {
		value string
		flags uint64
		want  uint64 // index for a blocking query
	}{{"v", 1, 1}, {"v", 1, 1}, {"v", 2, 3}, {"w", 2, 4}, {"w", 2, 4}} {
		if !apply(t, s, uint64(i+1), api.KVLock, api.DirEntry{Key: "k", Value: []byte(step.value), Flags: step.flags,
			Session: "a"}) {
			t.Errorf("step %d: Apply(lock) = false, want true", i)
		}
		if index, _, err := kv.List(s.Read(), nil, ""); err != nil || index != step.want {
			t.Errorf("step %d: List() = index %d, %v; want index %d", i, index, err, step.want)
		}
	}
}

func TestLockNeedsSession(t *testing.T) {
	for _, op := range []api.KVOp{api.KVLock, api.KVUnlock} {
		tx := newStore(t).Write()
		if _, err := kv.Apply(tx, 1, api.KVApplyRequest{Op: op, Entry: api.DirEntry{Key: "k"}}); err == nil ||
			err.Error() != "missing session" {
			t.Errorf("Apply(%s) = %v, want \"missing session\"", op, err)
		}
		tx.Abort()
	}
}

func TestEndOfSessionReleasesLocks(t *testing.T) {
	for behavior, want := range map[string][]string{api.SessionRelease: {"a", "b", "other"},
		api.SessionDelete: {"other"}} {
		s := newStore(t)
		for i, key := range []string{"b", "a"} {
			apply(t, s, uint64(i+1), api.KVLock, api.DirEntry{Key: key, Session: "mine"})
		}
		apply(t, s, 3, api.KVLock, api.DirEntry{Key: "other", Session: "theirs"})
		tx := s.Write()
		keys, err := kv.EndLocks(tx, 4, api.Session{ID: "mine", Behavior: behavior})
		tx.Commit()
		if err != nil || !slices.Equal(keys, []string{"a", "b"}) {
			t.Errorf("%s: EndLocks() = %v, %v; want a and b", behavior, keys, err)
		}
		index, remaining, err := kv.Keys(s.Read(), nil, "", "")
		if err != nil || index != 4 || !slices.Equal(remaining, want) {
			t.Errorf("%s: Keys() = %v at index %d, %v; want %v at 4", behavior, remaining, index, err, want)
		}
		if _, e, _ := kv.Get(s.Read(), nil, "other"); e.Session != "theirs" {
			t.Errorf("%s: the other session's entry = %+v, want it still locked", behavior, e)
		}
	}
}

// TestLockProposedBeforeEndOfSession: a leader may check the lock-delay while the command that
// begins the delay is still being committed.
func TestLockProposedBeforeEndOfSession(t *testing.T) {
	s := newStore(t)
	apply(t, s, 1, api.KVLock, api.DirEntry{Key: "k", Session: "mine"})
	tx := s.Write()
	if _, err := kv.EndLocks(tx, 7, api.Session{ID: "mine", LockDelay: time.Second}); err != nil {
		t.Fatal(err)
	}
	tx.Commit()
	lock := func(s *store.Store, index, asOf uint64) bool {
		tx := s.Write()
		defer tx.Commit()
		ok, err := kv.Apply(tx, index, api.KVApplyRequest{Op: api.KVLock, Entry: api.DirEntry{Key: "k",
			Session: "theirs"}, AsOf: asOf})
		if err != nil {
			t.Fatal(err)
		}
		return ok
	}
	d, err := kv.Export(s.Read())
	if err != nil {
		t.Fatal(err)
	}
	restored := newStore(t)
	if err := restored.Restore(func(tx *store.Txn) error { return kv.Import(tx, d) }); err != nil {
		t.Fatal(err)
	}
	for _, s := range []*store.Store{s, restored} {
		if lock(s, 8, 6) {
			t.Error("a lock proposed before the session ended succeeded, want a refusal")
		}
		if !lock(s, 9, 7) {
			t.Error("a lock proposed after the session ended was refused, want success")
		}
		if d, err := kv.Export(s.Read()); err != nil || len(d.Freed) != 0 {
			t.Errorf("Export().Freed after a new lock = %+v, %v; want none", d.Freed, err)
		}
	}
}
