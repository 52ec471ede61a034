package fsm_test

import (
	"log/slog"
	"reflect"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/restore"
)

func TestTakesLock(t *testing.T) {
	const holder, idle = "holder", "idle"
	check := func(status string) api.RegisterRequest {
		return api.RegisterRequest{Node: "n", Address: "10.0.0.1", Check: &api.HealthCheck{Node: "n", CheckID: "c", Status: status}}
	}
	session := func(op api.SessionOp, id string) api.SessionApplyRequest {
		return api.SessionApplyRequest{Op: op, Session: api.Session{ID: id, Node: "n", NodeChecks: []string{"c"}}}
	}
	write := func(op api.KVOp, key string) api.KVApplyRequest {
		return api.KVApplyRequest{Op: op, Entry: api.DirEntry{Key: key, Session: holder, Value: []byte(op)}}
	}
	txn := func(verbs ...string) (r api.TxnRequest) {
		for _, verb := range verbs {
			r.Ops = append(r.Ops, api.TxnOp{KV: &api.TxnKVOp{Verb: verb, Key: "lock", Session: holder}})
		}
		return r
	}
	for name, c := range map[string]struct {
		kind    fsm.Type
		request any
		want    bool
	}{
		"holder destroyed":        {fsm.SessionType, session(api.SessionDestroy, holder), true},
		"other session destroyed": {fsm.SessionType, session(api.SessionDestroy, idle), false},
		"check critical":          {fsm.RegisterType, check(api.HealthCritical), true},
		"check warning":           {fsm.RegisterType, check(api.HealthWarning), false},
		"node removed":            {fsm.DeregisterType, api.DeregisterRequest{Node: "n"}, true},
		"key deleted":             {fsm.KVSType, write(api.KVDelete, "lock"), true},
		"tree deleted":            {fsm.KVSType, write(api.KVDeleteTree, "lo"), true},
		"key written":             {fsm.KVSType, write(api.KVSet, "lock"), false},
		"key released":            {fsm.KVSType, write(api.KVUnlock, "lock"), false},
		"other key locked":        {fsm.KVSType, write(api.KVLock, "other"), false},
		"transaction replaces":    {fsm.TxnType, txn(api.TxnDelete, api.TxnSet), true},
		"transaction releases":    {fsm.TxnType, txn(api.TxnUnlock), false},
		"restore":                 {fsm.RestoreType, restore.Command{Op: restore.OpCommit}, true},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.must(fsm.WriteRulesType, struct{}{})
			m.must(fsm.RegisterType, check(api.HealthPassing))
			m.must(fsm.SessionType, session(api.SessionCreate, holder))
			m.must(fsm.SessionType, session(api.SessionCreate, idle))
			if got, err := m.TakesLock(c.kind, c.request); got || err != nil {
				t.Errorf("TakesLock() without locks = %t, %v; want false", got, err)
			}

			m.must(fsm.KVSType, write(api.KVLock, "lock"))
			before, err := fsm.Export(m.Store().Read())
			if err != nil {
				t.Fatal(err)
			}
			if got, err := m.TakesLock(c.kind, c.request); got != c.want || err != nil {
				t.Errorf("TakesLock() = %t, %v; want %t", got, err, c.want)
			}
			if after, err := fsm.Export(m.Store().Read()); err != nil || !reflect.DeepEqual(after, before) {
				t.Errorf("Export() after TakesLock() = %+v, %v; want %+v as before", after, err, before)
			}
		})
	}
}

func TestTakesLockStartsNoLockDelay(t *testing.T) {
	f, err := fsm.New(slog.New(slog.DiscardHandler), func(key string, delay time.Duration) {
		if delay > 0 {
			t.Errorf("%q has a lock-delay of %v after TakesLock(), want none", key, delay)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	m := &machine{FSM: f, t: t}
	holder := api.Session{ID: "holder", Node: "n", LockDelay: time.Second}
	m.must(fsm.RegisterType, api.RegisterRequest{Node: "n", Address: "10.0.0.1"})
	m.must(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionCreate, Session: holder})
	m.must(fsm.KVSType, api.KVApplyRequest{Op: api.KVLock, Entry: api.DirEntry{Key: "lock", Session: holder.ID}})
	if got, err := m.TakesLock(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionDestroy, Session: holder}); !got {
		t.Errorf("TakesLock(destroy) = false, %v; want true", err)
	}
	m.must(fsm.KVSType, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "other"}}) // passes on pending delays
}
