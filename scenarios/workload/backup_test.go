package workload

import (
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/kv"
	"tribune/scenarios/workload/base"
)

func backupCanaries() map[string]func(*run) {
	stateWithLock := func(key string, index uint64) *fsm.State {
		e := &api.DirEntry{Key: key, Session: "s", LockIndex: 1, RaftIndex: api.RaftIndex{ModifyIndex: index}}
		return &fsm.State{KV: kv.Dump{Entries: []*api.DirEntry{e}}}
	}
	// lockedLog returns a log whose entry 5 has locked a key that starts with base.ConsulKeyPrefix.
	lockedLog := func(r *run) *restoreLog {
		l := newRestoreLog(r.World)
		l.checkWrite(5, stateWithLock("imported/a", 5))
		return l
	}
	return map[string]func(*run){
		"complete snapshots":  func(r *run) { checkSaved(r.client(), "a", `{"Key":"ab"}`, nil) },
		"safe recovery":       func(r *run) { recoverer{r.client()}.checkRecovered(nil, "Start from s1.", false, nil) },
		"separate recoveries": func(r *run) { recoverer{r.client()}.checkSeparate(2) },

		"restored state":                 func(r *run) { lockedLog(r).checkRestore(9, stateWithLock("imported/a", 4), 6) },
		"restored state, never applied":  func(r *run) { lockedLog(r).checkAcknowledged(map[uint64]int{5: 1}) },
		"indexes after a restore":        func(r *run) { lockedLog(r).checkRestore(9, stateWithLock("imported/a", 5), 20) },
		"indexes after a restore, watch": func(r *run) { (&restorer{Client: r.client(), watchedIndex: 9}).checkWatched("a", 5) },
		"locks after a restore": func(r *run) {
			l := newRestoreLog(r.World)
			l.checkWrite(5, stateWithLock(restorerLocks+"a", 5))
			l.checkWrite(9, stateWithLock(restorerLocks+"a", 9))
		},
		"locks after a restore, no delay": func(r *run) { (&restorer{Client: r.client()}).checkLockDelay("a", second) },
		"imported keys":                   func(r *run) { lockedLog(r).checkWrite(6, &fsm.State{}) },
	}
}

func TestRestoreAtTheIndexOfConsulsSnapshot(t *testing.T) {
	const index = base.ConsulSnapshotIndex
	withKeys := func(keys ...string) *fsm.State {
		var s fsm.State
		for _, key := range keys {
			s.KV.Entries = append(s.KV.Entries, &api.DirEntry{Key: key})
		}
		return &s
	}
	for _, c := range []struct {
		name      string
		lastIndex uint64
		restored  *fsm.State
		differs   bool
	}{
		{"own snapshot", index + 1, withKeys("early"), false},
		{"own snapshot, not applied", index + 1, withKeys("early", "late"), true},
		{"Consul's", index + 1, withKeys("imported/a", "imported/b", "imported/c"), false},
		{"Consul's, incomplete", index + 1, withKeys("imported/a"), true},
		{"Consul's, not applied", index - 1, withKeys("early", "late"), true},
	} {
		l := restoreLog{versions: []stateVersion{{1, withKeys("early")}, {c.lastIndex, withKeys("early", "late")}}}
		if got := l.difference(c.restored, index); (got != "") != c.differs {
			t.Errorf("%s: difference() = %q, want a difference: %t", c.name, got, c.differs)
		}
	}
}
