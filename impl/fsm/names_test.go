package fsm_test

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/session"
)

// logWriter applies commands at successive indexes.
type logWriter struct {
	*testing.T
	*fsm.FSM
	index uint64
}

// newLogWriter returns a logWriter whose next index is 1. With legacy, it applies the rules of release 0.1.0.
func newLogWriter(t *testing.T, legacy bool) *logWriter {
	w := &logWriter{T: t, FSM: newFSM(t)}
	if !legacy {
		w.Apply(&raft.Log{Data: w.encode(fsm.WriteRulesType, struct{}{})})
	}
	return w
}

func (w *logWriter) encode(kind fsm.Type, request any) []byte {
	data, err := w.Encode(kind, request)
	if err != nil {
		w.Fatal(err)
	}
	return data
}

func (w *logWriter) write(kind fsm.Type, request any) any {
	w.index++
	return w.Apply(&raft.Log{Index: w.index, Data: w.encode(kind, request)})
}

func (w *logWriter) register(id, name string, checks ...api.HealthCheck) {
	w.write(fsm.RegisterType, api.RegisterRequest{
		Node: "ext", Address: "10.0.0.1", Service: &api.NodeService{ID: id, Service: name}, Checks: checks,
	})
}

// TestRemovalWithZeroBytes removes entries beside a node's check and session. These stay; an entry
// of release 0.1.0 has the effect that it had there.
func TestRemovalWithZeroBytes(t *testing.T) {
	all := []string{"db-check", "ping", "session"}
	deleteService := func(node, id string) api.TxnRequest {
		return api.TxnRequest{Ops: []api.TxnOp{
			{Service: &api.TxnServiceOp{Verb: api.TxnDelete, Node: node, Service: api.NodeService{ID: id}}},
		}}
	}
	for _, c := range []struct {
		kind       fsm.Type
		request    any
		wantLegacy []string
	}{
		{fsm.DeregisterType, api.DeregisterRequest{Node: "ext", ServiceID: "\x00ext"}, []string{"db-check"}},
		{fsm.DeregisterType, api.DeregisterRequest{Node: "ext", ServiceID: "db"}, []string{"ping", "session"}},
		{fsm.DeregisterType, api.DeregisterRequest{Node: "ext\x00db", ServiceID: "x"}, []string{"ping", "session"}},
		{fsm.DeregisterType, api.DeregisterRequest{Node: "ext\x00session"}, []string{"db-check", "ping"}},
		{fsm.TxnType, deleteService("ext", "\x00ext"), []string{"db-check"}},
	} {
		for legacy, want := range map[bool][]string{false: all, true: c.wantLegacy} {
			w := newLogWriter(t, legacy)
			w.register("db", "db", api.HealthCheck{CheckID: "ping", Status: api.HealthPassing})
			w.register("db\x00x", "db\x00x", api.HealthCheck{CheckID: "db-check", ServiceID: "db\x00x"})
			w.register("\x00ext", "mine")
			w.write(fsm.SessionType, api.SessionApplyRequest{
				Op: api.SessionCreate, Session: api.Session{ID: "session", Node: "ext", NodeChecks: []string{"ping"}},
			})
			if _, found, err := catalog.Instances(w.Store().Read(), nil, "db", nil, nil); err != nil || len(found) != 1 {
				t.Errorf("Instances(db) = %d instances, %v; want 1", len(found), err)
			}
			w.write(c.kind, c.request)

			var got []string
			_, checks, _ := catalog.ChecksOfNode(w.Store().Read(), nil, "ext")
			for _, check := range checks {
				got = append(got, check.CheckID)
			}
			if s, _ := session.Find(w.Store().Read(), "session"); s != nil {
				got = append(got, s.ID)
			}
			if !slices.Equal(got, want) {
				t.Errorf("%#v (legacy: %t) leaves %q, want %q", c.request, legacy, got, want)
			}
		}
	}
}

func TestRemovalKeepsIndexOfLongerName(t *testing.T) {
	w := newLogWriter(t, false)
	w.register("1", "db\x00x")
	w.register("2", "db")
	w.write(fsm.DeregisterType, api.DeregisterRequest{Node: "ext", ServiceID: "2"})
	if index, _, err := catalog.Instances(w.Store().Read(), nil, "db\x00x", nil, nil); index != 1 || err != nil {
		t.Errorf(`Instances("db\x00x") = index %d, %v; want 1`, index, err)
	}
}

func TestRenameToOtherLetterOfSameFold(t *testing.T) {
	w := newLogWriter(t, false)
	for want, name := range []string{"ſ", "s", "ſ"} {
		w.register("1", name)
		if _, found, err := catalog.Instances(w.Store().Read(), nil, "s", nil, nil); len(found) != want%2 || err != nil {
			t.Errorf("Instances(s) after a rename to %s = %d instances, %v; want %d", name, len(found), err, want%2)
		}
	}
}

// TestRenameLeavesIndexOnlyWithLegacyRules renames the only instance of a service. Release 0.1.0 confuses the two names, and
// so keeps the index of the old one, which no snapshot holds. That is a stated limit (docs/reference/snapshots.md).
func TestRenameLeavesIndexOnlyWithLegacyRules(t *testing.T) {
	for old, name := range map[string]string{"webſ": "webs", "web": "web\x00a"} {
		for _, legacy := range []bool{false, true} {
			w := newLogWriter(t, legacy)
			w.register("1", old)
			w.register("1", name)
			index, err := w.Store().Read().Index("services." + old)
			if isKept := index > 0; isKept != legacy || err != nil {
				t.Errorf("legacy %t: the index of %q after a rename to %q = %d, %v; want one only with legacy rules",
					legacy, old, name, index, err)
			}
		}
	}
}

// TestRepeatedArgumentInGuardedCommand checks that the last value counts, except for an entry of release 0.1.0.
func TestRepeatedArgumentInGuardedCommand(t *testing.T) {
	for _, legacy := range []bool{false, true} {
		w := newLogWriter(t, legacy)
		w.write(fsm.ACLBatchType, aclstate.Batch{
			Policies: []api.ACLPolicy{{ID: "p", Name: "p", Rules: `key "a" { policy = "write" policy = "read" }`}},
			Tokens: []api.ACLToken{
				{AccessorID: "t", SecretID: "s", ACLGrants: api.ACLGrants{Policies: []api.ACLLink{{ID: "p"}}}},
			},
		})
		set := w.encode(fsm.KVSType, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "a"}})
		w.write(fsm.GuardedType, fsm.Guarded{Accessor: "t", CreateIndex: 1, Command: set})
		if _, e, err := kv.Get(w.Store().Read(), nil, "a"); (e != nil) != legacy || err != nil {
			t.Errorf("legacy %t: Get(a) = %v, %v; want an entry only with legacy rules", legacy, e, err)
		}
	}
}
