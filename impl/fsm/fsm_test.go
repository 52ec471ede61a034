package fsm_test

import (
	"bytes"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/query"
)

func newFSM(t interface{ Fatal(...any) }) *fsm.FSM {
	f, err := fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func kvLog(t interface{ Fatal(...any) }, f *fsm.FSM, index uint64, r api.KVApplyRequest) *raft.Log {
	b, err := f.Encode(fsm.KVSType, r)
	if err != nil {
		t.Fatal(err)
	}
	return &raft.Log{Index: index, Type: raft.LogCommand, Data: b}
}

// machine applies commands at consecutive indexes.
type machine struct {
	*fsm.FSM
	t     *testing.T
	index uint64
}

func newMachine(t *testing.T) *machine { return &machine{FSM: newFSM(t), t: t} }

func (m *machine) apply(kind fsm.Type, request any) any {
	m.t.Helper()
	b, err := m.Encode(kind, request)
	if err != nil {
		m.t.Fatal(err)
	}
	m.index++
	return m.Apply(&raft.Log{Index: m.index, Type: raft.LogCommand, Data: b})
}

func (m *machine) must(kind fsm.Type, request any) {
	m.t.Helper()
	if err, refused := m.apply(kind, request).(error); refused {
		m.t.Fatalf("Apply(%v %+v) = %v, want no error", kind, request, err)
	}
}

// sink is a raft.SnapshotSink in memory.
type sink struct {
	bytes.Buffer
	cancelled bool
}

func (*sink) ID() string   { return "s" }
func (*sink) Close() error { return nil }

func (s *sink) Cancel() error {
	s.cancelled = true
	return nil
}

// genLogs generates commands for keys, the catalog, sessions, transactions, coordinates and queries.
func genLogs(t *rapid.T, f *fsm.FSM) []*raft.Log {
	var logs []*raft.Log
	for i := range rapid.IntRange(1, 40).Draw(t, "commands") {
		if kind, request := genNonKV(t); request != nil {
			b, err := f.Encode(kind, request)
			if err != nil {
				t.Fatal(err)
			}
			logs = append(logs, &raft.Log{Index: uint64(i + 1), Type: raft.LogCommand, Data: b})
			continue
		}
		logs = append(logs, kvLog(t, f, uint64(i+1), api.KVApplyRequest{
			Op: rapid.SampledFrom([]api.KVOp{api.KVSet, api.KVSet, api.KVCAS, api.KVDelete, api.KVDeleteTree}).Draw(t, "op"),
			Entry: api.DirEntry{
				Key: rapid.StringN(1, 4, 8).Draw(t, "key"), Value: rapid.SliceOf(rapid.Byte()).Draw(t, "value"),
				RaftIndex: api.RaftIndex{ModifyIndex: rapid.Uint64Range(0, 5).Draw(t, "cas")},
			},
		}))
	}
	return logs
}

// genNonKV generates a command of a type other than KVSType, or a nil request.
func genNonKV(t *rapid.T) (fsm.Type, any) {
	node := rapid.SampledFrom([]string{"n1", "n2"}).Draw(t, "node")
	id := rapid.SampledFrom([]string{"s1", "s2"}).Draw(t, "session")
	status := rapid.SampledFrom([]string{"passing", "critical"}).Draw(t, "status")
	switch rapid.IntRange(0, 10).Draw(t, "kind") {
	case 0:
		return fsm.RegisterType, api.RegisterRequest{Node: node, Address: "a", NodeMeta: map[string]string{"x": "1",
			"y": "2"}, Check: &api.HealthCheck{CheckID: "c", Status: status}}
	case 1:
		return fsm.DeregisterType, api.DeregisterRequest{Node: node}
	case 2:
		op := rapid.SampledFrom([]api.SessionOp{api.SessionCreate, api.SessionDestroy}).Draw(t, "session op")
		return fsm.SessionType, api.SessionApplyRequest{Op: op, Session: api.Session{ID: id, Node: node,
			NodeChecks: []string{"c"}, LockDelay: time.Second}}
	case 3, 4:
		var ops []api.TxnOp
		for range rapid.IntRange(1, 4).Draw(t, "operations") {
			ops = append(ops, api.TxnOp{KV: &api.TxnKVOp{
				Verb: rapid.SampledFrom([]string{"set", "cas", "lock", "delete", "delete-tree", "get",
					"check-not-exists"}).Draw(t, "verb"),
				Key: rapid.SampledFrom([]string{"a", "b", "ab"}).Draw(t, "key"), Value: []byte(id), Session: id,
				Index: rapid.Uint64Range(0, 5).Draw(t, "cas"),
			}})
		}
		ops = append(ops, api.TxnOp{Check: &api.TxnCheckOp{Verb: "set", Check: api.HealthCheck{Node: node,
			CheckID: "c", Status: status}}})
		return fsm.TxnType, api.TxnRequest{Ops: ops}
	case 5:
		return fsm.CoordinateType, api.CoordinateBatch{Updates: []api.NodeCoordinate{{Node: node,
			Coord: &api.Coordinate{Vec: []float64{1, 2}}}}}
	case 6:
		op := rapid.SampledFrom([]api.QueryOp{api.QueryCreate, api.QueryCreate, api.QueryUpdate,
			api.QueryDelete}).Draw(t, "query op")
		return fsm.QueryType, api.QueryApplyRequest{Op: op, Query: api.PreparedQuery{
			ID: rapid.SampledFrom([]string{"q1", "q2"}).Draw(t, "query"), Name: node,
			Session:  rapid.SampledFrom([]string{"", id}).Draw(t, "query session"),
			Service:  api.ServiceQuery{Service: rapid.SampledFrom([]string{"web", "${name.full}", "${"}).Draw(t, "service")},
			Template: api.QueryTemplate{Type: rapid.SampledFrom([]string{"", api.QueryNamePrefix}).Draw(t, "template")},
		}}
	}
	return 0, nil
}

func digest(t interface{ Fatal(...any) }, f *fsm.FSM) string {
	d, err := f.Digest()
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestBatchSizeDoesNotMatter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		single, batched := newFSM(t), newFSM(t)
		logs := genLogs(t, single)
		for _, l := range logs {
			single.Apply(l)
		}
		for rest := logs; len(rest) > 0; {
			n := rapid.IntRange(1, len(rest)).Draw(t, "batch")
			if responses := batched.ApplyBatch(rest[:n]); len(responses) != n {
				t.Fatalf("ApplyBatch() of %d commands returned %d responses, want one each", n, len(responses))
			}
			rest = rest[n:]
		}
		if got, want := digest(t, batched), digest(t, single); got != want {
			t.Fatalf("Digest() after ApplyBatch() = %s, want %s as after Apply()", got, want)
		}
	})
}

func TestRefusedCommandChangesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFSM(t)
		before := digest(t, f)
		for _, l := range genLogs(t, f) {
			response := f.Apply(l)
			after := digest(t, f)
			_, refused := response.(error)
			if txn, ok := response.(api.TxnResponse); ok {
				refused = len(txn.Errors) > 0
			}
			if refused && before != after {
				t.Fatalf("Apply() = %+v and changed the state, want a refused command to change nothing", response)
			}
			before = after
		}
	})
}

func TestSnapshotAndRestore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFSM(t)
		logs := genLogs(t, f)
		f.ApplyBatch(logs)
		want := digest(t, f)
		s, err := f.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		f.Apply(kvLog(t, f, 1000, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "later", Value: []byte("x")}}))
		var saved sink
		if err := s.Persist(&saved); err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(saved.String(), "tribune state 1\n") {
			t.Fatalf("the snapshot begins with %q, want \"tribune state 1\\n\"", saved.Bytes()[:16])
		}
		restored := newFSM(t)
		if err := restored.Restore(io.NopCloser(&saved)); err != nil {
			t.Fatal(err)
		}
		if got := digest(t, restored); got != want {
			t.Fatalf("Digest() after Restore() = %s, want %s as at Snapshot()", got, want)
		}
	})
}

func TestDamagedSnapshot(t *testing.T) {
	f := newFSM(t)
	f.Apply(kvLog(t, f, 1, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "a", Value: []byte("1")}}))
	want := digest(t, f)
	for _, text := range []string{
		"", "tribune", "tribune state 4\n\x80", "tribune state 1\n", "tribune state 1\n\xc1\xc1",
		"tribune state 1\n\x81\xa2KV\x81\xa7Entries\x91\xc0", // {KV: {Entries: [nil]}}
	} {
		if err := f.Restore(io.NopCloser(strings.NewReader(text))); err == nil {
			t.Errorf("Restore(%q) succeeded, want an error", text)
		}
		if digest(t, f) != want {
			t.Errorf("Restore(%q) changed the state, want it unchanged", text)
		}
	}
}

func TestRestoreWakesWatchers(t *testing.T) {
	f := newFSM(t)
	abandoned := f.Store().Abandoned()
	s, err := f.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	var saved sink
	if err := s.Persist(&saved); err != nil {
		t.Fatal(err)
	}
	if err := f.Restore(io.NopCloser(&saved)); err != nil {
		t.Fatal(err)
	}
	select {
	case <-abandoned:
	default:
		t.Error("Abandoned() is still open after Restore(), want it closed")
	}
}

// TestCriticalTimeKeepsItsWireName checks that CriticalTime is encoded as "Spell", its name in existing logs and
// snapshots.
func TestCriticalTimeKeepsItsWireName(t *testing.T) {
	f := newFSM(t)
	note := api.CriticalTimeNote{Node: "n", CriticalTime: api.CriticalTime{Since: 7}}
	command, err := f.Encode(fsm.CriticalTimeType, api.CriticalTimeRequest{Notes: []api.CriticalTimeNote{note}})
	if err != nil || !bytes.Contains(command, []byte("\xa5Spell")) {
		t.Errorf("Encode() = %q, %v; want a field named Spell", command, err)
	}
	check, err := f.Encode(fsm.RegisterType, api.HealthCheck{CriticalTime: api.CriticalTime{Since: 7}})
	if err != nil || !bytes.Contains(check, []byte("\xa5Spell")) {
		t.Errorf("Encode() = %q, %v; want a field named Spell", check, err)
	}
}

func TestUnknownCommandType(t *testing.T) {
	guard := func(accessor string) func(fsm.Type) (fsm.Type, any) {
		return func(kind fsm.Type) (fsm.Type, any) {
			return fsm.GuardedType, fsm.Guarded{Accessor: accessor, CreateIndex: 1, Command: []byte{byte(kind)}}
		}
	}
	for name, wrap := range map[string]func(fsm.Type) (fsm.Type, any){
		"without a token":      func(kind fsm.Type) (fsm.Type, any) { return kind, nil },
		"with a token":         guard("t"),
		"with a deleted token": guard("deleted"),
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.must(fsm.ACLBatchType, aclstate.Batch{Tokens: []api.ACLToken{{AccessorID: "t", SecretID: "s"}}})
			if got := m.apply(wrap(100 | fsm.IgnoreUnknown)); got != nil {
				t.Errorf("Apply() of an unknown command that may be ignored = %v, want nil", got)
			}
			defer func() {
				if got, _ := recover().(string); !strings.Contains(got, "unknown type 100") {
					t.Errorf("Apply() of an unknown command panicked with %q, want a panic that names the type", got)
				}
			}()
			m.apply(wrap(100))
		})
	}
}

func TestNothingIsAppliedAfterUnknownCommand(t *testing.T) {
	f := newFSM(t)
	unknown := &raft.Log{Index: 1, Type: raft.LogCommand, Data: []byte{100}}
	write := kvLog(t, f, 2, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "a"}})
	before, _ := f.Digest()
	for _, batch := range [][]*raft.Log{{unknown, write}, {write}} {
		if _, err := f.TryApplyBatch(batch); err == nil || !strings.Contains(err.Error(), "must be upgraded") {
			t.Errorf("TryApplyBatch() of %d entries = %v, want an error that asks for an upgrade", len(batch), err)
		}
	}
	if after, err := f.Digest(); err != nil || after != before {
		t.Errorf("Digest() = %s, %v; want that of the empty state, %s", after, err, before)
	}
}

func TestReapTombstones(t *testing.T) {
	f := newFSM(t)
	f.Apply(kvLog(t, f, 1, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "a"}}))
	f.Apply(kvLog(t, f, 2, api.KVApplyRequest{Op: api.KVDelete, Entry: api.DirEntry{Key: "a"}}))
	b, err := f.Encode(fsm.TombstoneType, fsm.ReapRequest{UpTo: 2})
	if err != nil {
		t.Fatal(err)
	}
	if last, _ := kv.LastReapable(f.Store().Read()); last != 2 {
		t.Errorf("LastReapable() = %d, want 2", last)
	}
	f.Apply(&raft.Log{Index: 3, Type: raft.LogCommand, Data: b})
	if last, _ := kv.LastReapable(f.Store().Read()); last != 0 {
		t.Errorf("LastReapable() after reaping = %d, want 0", last)
	}
}

// TestQueryEndsWithSession checks that a prepared query is deleted when a critical check ends its session.
func TestQueryEndsWithSession(t *testing.T) {
	f := newFSM(t)
	index := uint64(0)
	apply := func(kind fsm.Type, request any) any {
		b, err := f.Encode(kind, request)
		if err != nil {
			t.Fatal(err)
		}
		index++
		return f.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: b})
	}
	registration := func(status string) api.RegisterRequest {
		return api.RegisterRequest{Node: "n", Address: "a", Check: &api.HealthCheck{CheckID: "c", Status: status}}
	}
	create := api.QueryApplyRequest{Op: api.QueryCreate, Query: api.PreparedQuery{ID: "q", Session: "s",
		Service: api.ServiceQuery{Service: "web"}}}
	const wantErr = `raft apply failed: invalid session "s"`
	if err, _ := apply(fsm.QueryType, create).(error); err == nil || err.Error() != wantErr {
		t.Errorf("Apply() of a query with an unknown session = %v, want %s", err, wantErr)
	}
	for _, response := range []any{
		apply(fsm.RegisterType, registration(api.HealthPassing)),
		apply(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionCreate, Session: api.Session{ID: "s", Node: "n",
			NodeChecks: []string{"c"}}}),
		apply(fsm.QueryType, create),
	} {
		if response != nil {
			t.Fatalf("Apply() = %v, want nil", response)
		}
	}
	if q, err := query.Resolve(f.Store().Read(), "q"); q == nil || err != nil {
		t.Fatalf("Resolve(q) = %v, %v; want the query", q, err)
	}
	apply(fsm.RegisterType, registration(api.HealthCritical))
	if q, err := query.Resolve(f.Store().Read(), "q"); q != nil || err != nil {
		t.Errorf("Resolve(q) after the session ended = %+v, %v; want nil", q, err)
	}
}

func FuzzApply(f *testing.F) {
	m := newFSM(f)
	f.Add(kvLog(f, m, 1, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "a", Value: []byte("1")}}).Data)
	f.Add([]byte{byte(fsm.TombstoneType), 0x81})
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) > 0 && b[0]&^byte(fsm.IgnoreUnknown) != byte(fsm.KVSType) &&
			b[0]&^byte(fsm.IgnoreUnknown) != byte(fsm.TombstoneType) {
			return // only these two types are fuzzed; an unknown type would panic, see TestUnknownCommandType
		}
		newFSM(t).Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: b})
	})
}

func TestNewLockEndsLockDelay(t *testing.T) {
	reported := []string{}
	f, err := fsm.New(slog.New(slog.DiscardHandler), func(key string, delay time.Duration) {
		reported = append(reported, key+" "+delay.String())
	})
	if err != nil {
		t.Fatal(err)
	}
	index := uint64(0)
	apply := func(kind fsm.Type, request any) {
		t.Helper()
		index++
		b, err := f.Encode(kind, request)
		if err != nil {
			t.Fatal(err)
		}
		if response, refused := f.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: b}).(error); refused {
			t.Fatalf("Apply() = %v, want no error", response)
		}
	}
	apply(fsm.RegisterType, api.RegisterRequest{Node: "n", Address: "a"})
	for _, id := range []string{"s1", "s2"} {
		apply(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionCreate, Session: api.Session{ID: id, Node: "n",
			LockDelay: time.Second}})
	}
	apply(fsm.KVSType, api.KVApplyRequest{Op: api.KVLock, Entry: api.DirEntry{Key: "k", Session: "s1"}})
	apply(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionDestroy, Session: api.Session{ID: "s1"}})
	apply(fsm.KVSType, api.KVApplyRequest{Op: api.KVLock, AsOf: index, Entry: api.DirEntry{Key: "k", Session: "s2"}})
	apply(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionDestroy, Session: api.Session{ID: "s2"}})
	apply(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionCreate, Session: api.Session{ID: "s3", Node: "n"}})
	apply(fsm.TxnType, api.TxnRequest{AsOf: index,
		Ops: []api.TxnOp{{KV: &api.TxnKVOp{Verb: api.TxnLock, Key: "k", Session: "s3"}}}})
	if got := strings.Join(reported, ", "); got != "k 0s, k 1s, k 0s, k 1s, k 0s" {
		t.Errorf("reported lock delays = %q, want 0s, 1s, 0s, 1s, 0s for k", got)
	}
}

// TestReadTxnRefusesWrites uses writes that change no row, which the store's read transaction would not refuse.
func TestReadTxnRefusesWrites(t *testing.T) {
	f := newFSM(t)
	f.Apply(kvLog(t, f, 1, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "a"}}))
	get := api.TxnOp{KV: &api.TxnKVOp{Verb: api.TxnGet, Key: "a"}}
	for name, write := range map[string]api.TxnOp{
		"set of the same value":         {KV: &api.TxnKVOp{Verb: api.TxnSet, Key: "a"}},
		"deletion of a missing key":     {KV: &api.TxnKVOp{Verb: api.TxnDelete, Key: "b"}},
		"deletion of a missing node":    {Node: &api.TxnNodeOp{Verb: api.TxnDelete, Node: api.Node{Node: "n"}}},
		"deletion of a missing session": {Session: &api.TxnSessionOp{Verb: api.TxnDelete, Session: api.Session{ID: "s"}}},
	} {
		got := f.ReadTxn(f.Store().Read(), []api.TxnOp{get, write})
		if len(got.Results) != 0 || len(got.Errors) != 1 || got.Errors[0].OpIndex != 1 {
			t.Errorf("ReadTxn(get, %s) = %+v, want only an error for operation 1", name, got)
		}
	}
}
