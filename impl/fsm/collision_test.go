package fsm_test

import (
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm"
)

// genNameGroup generates a few names that may collide once they are case-folded or joined into a key. A test case
// takes all its names from one group, so that its commands often refer to the same rows.
func genNameGroup() *rapid.Generator[[]string] {
	return rapid.SampledFrom([][]string{
		{"s", "S", "ſ"},                        // ſ folds to s, but its lower case differs
		{"k", "K", "\u212a"},                   // the Kelvin sign has fewer bytes in lower case
		{"i", "İ", "ı"},                        // İ is i in lower case, but does not fold to it
		{"\xff", "\xfe", "\ufffd"},             // strings.ToLower replaces invalid UTF-8
		{"a", "a\x00a", "a\x00a\x00a"},         // a zero byte separates the fields of an index key
		{"a", "a\x00", "\x00a", "\x00"},        // and ends each of them
		{"s", "ſ", "s\x00ſ", "S\x00s\x00\xff"}, // folding, zero bytes and invalid UTF-8 together
	})
}

// commandGen generates commands whose names, IDs and keys are drawn from one group.
type commandGen struct {
	t     *rapid.T
	names []string
}

func pick[T any](g commandGen, label string, from ...T) T {
	return rapid.SampledFrom(from).Draw(g.t, label)
}

func (g commandGen) name(label string) string { return pick(g, label, g.names...) }
func (g commandGen) flag(label string) bool   { return rapid.Bool().Draw(g.t, label) }

func (g commandGen) optionalName(label string) string {
	if g.flag("has " + label) {
		return g.name(label)
	}
	return ""
}

func (g commandGen) service() api.NodeService {
	return api.NodeService{ID: g.optionalName("service ID"), Service: g.name("service")}
}

func (g commandGen) check(node string) api.HealthCheck {
	c := api.HealthCheck{
		Node: node, CheckID: pick(g, "check ID", g.name("check"), api.SerfCheckID),
		ServiceID: g.optionalName("service ID"), Status: pick(g, "status", api.HealthPassing, api.HealthCritical),
	}
	c.Definition.DeregisterCriticalServiceAfter = 1
	return c
}

func (g commandGen) registration() api.RegisterRequest {
	r := api.RegisterRequest{
		Node: g.name("node"), ID: g.optionalName("node ID"), Address: "10.0.0.1",
		Replace: g.flag("replace"), SkipNodeUpdate: g.flag("skip node update"),
	}
	if g.flag("has service") {
		r.Service = new(g.service())
	}
	for range pick(g, "checks", 0, 1, 2) {
		r.Checks = append(r.Checks, g.check(g.optionalName("check node")))
	}
	return r
}

func (g commandGen) txnOp() api.TxnOp {
	verb := pick(g, "verb", api.TxnSet, api.TxnSet, api.TxnDelete, api.TxnGet, api.TxnCAS, api.TxnDeleteCAS)
	switch pick(g, "target", "node", "service", "check", "key", "session") {
	case "node":
		return api.TxnOp{Node: &api.TxnNodeOp{Verb: verb, Node: api.Node{Node: g.name("node"), ID: g.optionalName("ID")}}}
	case "service":
		return api.TxnOp{Service: &api.TxnServiceOp{Verb: verb, Node: g.name("node"), Service: g.service()}}
	case "check":
		return api.TxnOp{Check: &api.TxnCheckOp{Verb: verb, Check: g.check(g.name("node"))}}
	case "key":
		verb = pick(g, "key verb", verb, api.TxnLock, api.TxnUnlock, api.TxnDeleteTree, api.TxnGetTree)
		return api.TxnOp{KV: &api.TxnKVOp{Verb: verb, Key: g.optionalName("key"), Session: g.name("session")}}
	}
	return api.TxnOp{Session: &api.TxnSessionOp{Verb: api.TxnDelete, Session: api.Session{ID: g.name("session")}}}
}

func (g commandGen) sessionRequest() api.SessionApplyRequest {
	s := api.Session{ID: g.name("session"), Node: g.name("node"), LockDelay: pick(g, "lock-delay", 0, time.Second)}
	if g.flag("deletes keys") {
		s.Behavior = api.SessionDelete
	}
	if check := g.optionalName("check"); check != "" {
		s.NodeChecks = []string{check}
	}
	op := pick(g, "op", api.SessionCreate, api.SessionCreate, api.SessionDestroy)
	return api.SessionApplyRequest{Op: op, Session: s}
}

func (g commandGen) queryRequest() api.QueryApplyRequest {
	return api.QueryApplyRequest{
		Op: pick(g, "op", api.QueryCreate, api.QueryUpdate, api.QueryDelete),
		Query: api.PreparedQuery{
			ID: g.name("query ID"), Name: g.optionalName("query"), Session: g.optionalName("session"),
			Service: api.ServiceQuery{Service: "${name.suffix}${match(1)}"},
			Template: api.QueryTemplate{
				Type: pick(g, "template", "", api.QueryNamePrefix), Regexp: g.optionalName("regexp"),
			},
		},
	}
}

// command generates the command at a raft index.
func (g commandGen) command(index uint64) (fsm.Type, any) {
	kind := pick(g, "type", fsm.RegisterType, fsm.RegisterType, fsm.RegisterType, fsm.SessionType, fsm.KVSType,
		fsm.TxnType, fsm.DeregisterType, fsm.QueryType, fsm.CoordinateType, fsm.CriticalTimeType, fsm.TombstoneType,
		fsm.WriteRulesType)
	switch kind {
	case fsm.WriteRulesType:
		return kind, struct{}{}
	case fsm.RegisterType:
		return kind, g.registration()
	case fsm.DeregisterType:
		return kind, api.DeregisterRequest{
			Node: g.name("node"), ServiceID: g.optionalName("service ID"), CheckID: g.optionalName("check"),
		}
	case fsm.TxnType:
		r := api.TxnRequest{AsOf: index}
		for range pick(g, "operations", 1, 2, 4) {
			r.Ops = append(r.Ops, g.txnOp())
		}
		return kind, r
	case fsm.SessionType:
		return kind, g.sessionRequest()
	case fsm.KVSType:
		return kind, api.KVApplyRequest{
			Op:    pick(g, "op", api.KVLock, api.KVLock, api.KVUnlock, api.KVSet, api.KVDelete, api.KVDeleteTree),
			Entry: api.DirEntry{Key: g.optionalName("key"), Session: g.name("session")}, AsOf: pick(g, "as of", index, 0),
		}
	case fsm.QueryType:
		return kind, g.queryRequest()
	case fsm.CoordinateType:
		return kind, api.CoordinateBatch{Updates: []api.NodeCoordinate{
			{Node: g.name("node"), Segment: g.optionalName("segment"), Coord: &api.Coordinate{Vec: []float64{1, 2}}},
		}}
	case fsm.CriticalTimeType:
		return kind, api.CriticalTimeRequest{Notes: []api.CriticalTimeNote{{
			Node: g.name("node"), CheckID: g.name("check"), Over: g.flag("over"),
			CriticalTime: api.CriticalTime{Since: index - rapid.Uint64Range(0, index).Draw(g.t, "age")},
		}}}
	}
	return kind, fsm.ReapRequest{UpTo: index}
}

// TestCollidingNames checks that commands with colliding names do not panic, and that the resulting state survives a
// snapshot. A panic would crash every server, and crash it again whenever it replays its log.
func TestCollidingNames(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFSM(t)
		g := commandGen{t, genNameGroup().Draw(t, "names")}
		var logs []*raft.Log
		for i := range rapid.Uint64Range(20, 60).Draw(t, "commands") {
			data, err := f.Encode(g.command(i + 1))
			if err != nil {
				t.Fatal(err)
			}
			logs = append(logs, &raft.Log{
				Index: i + 1, Type: raft.LogCommand, Data: data,
				AppendedAt: time.Unix(int64(i/4), 0), // up to four commands share a store transaction
			})
		}
		f.ApplyBatch(logs)

		s, err := f.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		var saved sink
		if err := s.Persist(&saved); err != nil {
			t.Fatal(err)
		}
		restored := newFSM(t)
		if err := restored.Restore(io.NopCloser(&saved)); err != nil {
			t.Fatal(err)
		}
		if got, want := digest(t, restored), digest(t, f); got != want {
			t.Fatalf("Digest() after Restore() = %s, want %s as at Snapshot()", got, want)
		}
	})
}
