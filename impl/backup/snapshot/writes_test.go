package snapshot

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/backup/archive"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/coordinate"
	"tribune/internal/testenv"
)

func nestedJSON(open, close string, depth int) api.Verbatim {
	return api.Verbatim(strings.Repeat(open, depth) + "1" + strings.Repeat(close, depth))
}

// genWrite generates a command as a server of this or an earlier release appends it. Its names are from
// a group, and never empty; the other fields are arbitrary.
func genWrite(t *rapid.T, group []string) (fsm.Type, any) {
	name := func() string { return rapid.SampledFrom(group).Draw(t, "name") }
	node := func() string { return strings.ReplaceAll(name(), "\x00", "0") }
	optional := func() string { return rapid.SampledFrom(append([]string{""}, group...)).Draw(t, "optional name") }
	switch rapid.IntRange(0, 9).Draw(t, "kind") {
	case 0:
		return fsm.DeregisterType, api.DeregisterRequest{Node: name(), ServiceID: optional(), CheckID: optional()}
	case 1:
		s := rapid.Make[api.Session]().Draw(t, "session")
		s.ID, s.Node, s.NodeChecks, s.ServiceChecks = name(), node(), nil, nil
		op := rapid.SampledFrom([]api.SessionOp{api.SessionCreate, api.SessionCreate, api.SessionDestroy}).Draw(t, "op")
		return fsm.SessionType, api.SessionApplyRequest{Op: op, Session: s}
	case 2, 3:
		e := rapid.Make[api.DirEntry]().Draw(t, "entry")
		e.Key, e.Session = name(), name()
		op := rapid.SampledFrom([]api.KVOp{api.KVSet, api.KVLock, api.KVDelete, api.KVDeleteTree}).Draw(t, "op")
		return fsm.KVSType, api.KVApplyRequest{Op: op, Entry: e}
	case 4:
		q := rapid.Make[api.PreparedQuery]().Draw(t, "query")
		q.ID, q.Name, q.Session = name()+"-id", name(), optional()
		q.Template.Type = rapid.SampledFrom([]string{"", api.QueryNamePrefix}).Draw(t, "template")
		return fsm.QueryType, api.QueryApplyRequest{Op: api.QueryCreate, Query: q}
	case 5:
		grants := rapid.Make[api.ACLGrants]().Draw(t, "grants")
		id := name()
		return fsm.ACLBatchType, aclstate.Batch{
			Policies: []api.ACLPolicy{{ID: name(), Name: name(), Rules: "acl = \"write\"\nacl = \"read\""}},
			Roles:    []api.ACLRole{{ID: name(), Name: name(), ACLGrants: grants}},
			Tokens: []api.ACLToken{{AccessorID: id, SecretID: "secret" + id, ACLGrants: grants,
				ExpirationTime: new(time.Date(9999, 12, 31, 0, 0, 0, 1, time.UTC))}},
		}
	case 6:
		return fsm.WriteRulesType, struct{}{}
	}
	r := api.RegisterRequest{Node: node(), Address: name(), NodeMeta: map[string]string{optional(): name()}}
	if rapid.Bool().Draw(t, "has service") {
		r.Service = &api.NodeService{ID: name(), Service: name(), Tags: []string{optional()}, Proxy: &api.ServiceProxy{
			Config: rapid.SampledFrom([]api.Verbatim{
				nil, api.Verbatim(`{"":[1e999,-0,18446744073709551616,"\ud800",null,{}]}`), api.Verbatim("\"\xff\""),
				nestedJSON(`{"a":`, "}", 1100), nestedJSON("[", "]", 1100),
			}).Draw(t, "proxy settings"),
		}}
	}
	if rapid.Bool().Draw(t, "has check") {
		r.Check = new(rapid.Make[api.HealthCheck]().Draw(t, "check"))
		r.Check.Node, r.Check.CheckID, r.Check.ServiceID = "", name(), optional()
	}
	return fsm.RegisterType, r
}

// TestLongWritesSurviveSnapshot checks that whatever state writes produce, an archive of it restores that state.
func TestLongWritesSurviveSnapshot(t *testing.T) {
	testenv.Long(t)
	nameGroups := rapid.SampledFrom([][]string{
		{"izmir", "İzmir", "IZMIR", "ızmir"}, {"s", "S", "ſ"}, {"k", "\u212a"}, {"\xff", "\xfe", "\ufffd"},
		{"a", "a\x00", "\x00a", "a\x00a"},
	})
	rapid.Check(t, func(t *rapid.T) {
		f := must(fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {}))
		group := nameGroups.Draw(t, "names")
		count := rapid.Uint64Range(5, 20).Draw(t, "writes")
		for i := range count {
			f.Apply(&raft.Log{Index: i + 1, Data: must(f.Encode(genWrite(t, group)))})
		}
		saved := must(New(f.Store().Read(), count, 1))
		var b bytes.Buffer
		if err := saved.Write(&b); err != nil {
			t.Fatalf("Write() = %v, want nil", err)
		}
		loaded, err := Load(archive.Stream(&b))
		if err != nil {
			t.Fatalf("Load() = %v, want nil", err)
		}
		restored := must(fsm.Export(must(loaded.State.Load()).Read()))
		if diff := gocmp.Diff(saved.State, restored, cmpopts.EquateEmpty(),
			// A service is saved under the current spelling of its node.
			gocmp.FilterPath(func(p gocmp.Path) bool { return p.String() == "Catalog.Services.Node" }, gocmp.Comparer(names.Equal)),
			cmpopts.IgnoreFields(fsm.State{}, "Feature"), // it belongs to the cluster that restores
			// An archive does not keep these indexes for blocking queries.
			cmpopts.IgnoreFields(catalog.Dump{}, "Indexes"), cmpopts.IgnoreFields(aclstate.Dump{}, "Index"),
			cmpopts.IgnoreFields(coordinate.Dump{}, "Indexes", "Gone")); diff != "" {
			t.Errorf("state after a save and a restore (-saved +restored):\n%s", diff)
		}
	})
}

// TestDeepestProxySettings saves the deepest nesting that package json let release 0.1.0 accept.
func TestDeepestProxySettings(t *testing.T) {
	var r api.RegisterRequest
	must(0, json.Unmarshal([]byte(`{"Service":{"Proxy":{"Config":`+string(nestedJSON(`{"a":`, "}", 9997))+"}}}"), &r))
	s := &Snapshot{State: &fsm.State{Catalog: catalog.Dump{
		Nodes: []api.Node{{Node: "n"}}, Services: []catalog.ServiceOf{{Node: "n", NodeService: *r.Service}},
	}}}
	loaded, err := Load(restoreAndSave(s))
	if err != nil || !loaded.State.Catalog.Services[0].Same(*r.Service) {
		t.Errorf("Load() = %v, want the service that was saved", err)
	}
}
