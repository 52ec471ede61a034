package snapshot

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/backup/archive"
	"tribune/impl/fsm"
	"tribune/impl/fsm/kv"
)

const (
	fixture    = "testdata/consul-1.21.4.snap"
	aclFixture = "testdata/consul-1.7.3-acl.snap"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func fromFile(name string) archive.Source {
	return archive.Stream(bytes.NewReader(must(os.ReadFile(name))))
}

// rawSource returns a Source for the content of a state.bin that is not in an archive.
func rawSource(state []byte) archive.Source {
	return func(consume func(io.Reader) error) (archive.Meta, error) {
		return archive.Meta{}, consume(bytes.NewReader(state))
	}
}

// restoreAndSave loads s into a store, as a restore does, and returns an archive saved from that store.
func restoreAndSave(s *Snapshot) archive.Source {
	var b bytes.Buffer
	err := must(New(must(s.State.Load()).Read(), s.Meta.Index, 1)).Write(&b)
	return archive.Stream(must(&b, err))
}

func TestLoadMatchesConsulAPIResponses(t *testing.T) {
	type content struct {
		KV          []*api.DirEntry
		Nodes       []api.Node
		Checks      []api.HealthCheck
		Sessions    []api.Session
		Queries     []api.PreparedQuery `json:"prepared_queries"`
		Autopilot   api.AutopilotConfig
		Coordinates []api.NodeCoordinate
	}
	// The JSON file abbreviates a value of 40,000 bytes; expand it to its base64 form.
	recorded := regexp.MustCompile(`\(40000 times[^"]*`).ReplaceAll(must(os.ReadFile(fixture+".json")),
		[]byte(strings.Repeat("eHh4", 13333)+"eA=="))
	var want content
	if err := json.Unmarshal(recorded, &want); err != nil {
		t.Fatal(err)
	}
	s := must(Load(fromFile(fixture))).State
	got := content{
		s.KV.Entries, s.Catalog.Nodes, s.Catalog.Checks, s.Sessions.Sessions, s.Queries.Queries, s.Autopilot,
		s.Coordinates.Coordinates,
	}
	if diff := gocmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.IgnoreTypes(api.CriticalTime{})); diff != "" {
		t.Errorf("Load(%s) (-Consul +got):\n%s", fixture, diff)
	}
}

// withoutEmpty removes empty fields, which Consul treats like absent ones.
func withoutEmpty(tree any) any {
	switch tree := tree.(type) {
	case map[string]any:
		maps.DeleteFunc(tree, func(_ string, v any) bool { return isEmpty(withoutEmpty(v)) })
	case []any:
		for _, v := range tree {
			withoutEmpty(v)
		}
	}
	return tree
}

func TestConsulRecordsRoundTrip(t *testing.T) {
	records := func(source archive.Source) (all []string) {
		must(Scan(source, func(r Record) error {
			switch r.Type {
			case typeKV, typeTombstone, typeAutopilot, typeQuery:
				all = append(all, string(r.raw))
			case typeRegister, typeSession, typeCoordinate:
				var tree any
				if err := r.decode(&tree); err != nil {
					return err
				}
				all = append(all, fmt.Sprint(withoutEmpty(tree)))
			}
			return nil
		}))
		return slices.Sorted(slices.Values(all))
	}
	if diff := gocmp.Diff(records(fromFile(fixture)),
		records(restoreAndSave(must(Read(fromFile(fixture)))))); diff != "" {
		t.Errorf("records after a restore and a save (-Consul +got):\n%s", diff)
	}
}

func TestACLsAndProxiesSurviveRestore(t *testing.T) {
	source := must(Read(fromFile(aclFixture)))
	wantOmitted := []string{"legacy ACL tokens: 1", `values of the field "Register.Check.Definition.ScriptArgs": 1`}
	if got := source.Omissions(); !slices.Equal(got, wantOmitted) {
		t.Errorf("Omissions() = %q, want %q", got, wantOmitted)
	}
	restored := must(Read(restoreAndSave(source))).State
	if d := restored.ACL; len(d.Tokens) != 4 || len(d.Policies) != 2 || len(d.Roles) != 1 || d.BootstrapIndex == 0 {
		t.Errorf("after a restore and a save: ACL = %+v, want 4 tokens, 2 policies, 1 role and BootstrapIndex > 0", d)
	}
	p := restored.Catalog.Services[0].Proxy
	if p == nil || string(p.Config) != `{"n":1.5,"on":false}` || !bytes.Contains(p.Upstreams, []byte(`"LocalBindPort":5432`)) {
		t.Errorf(`after a restore and a save: Proxy = %s, want Config {"n":1.5,"on":false} and LocalBindPort 5432`,
			must(json.Marshal(p)))
	}
	if want, got := must(NewInventory(source.State)), must(NewInventory(restored)); got.Digest() != want.Digest() {
		t.Errorf("Digest() after a restore = %s, want %s; differences: %+v", got.Digest(), want.Digest(), want.Compare(got))
	}
}

// Consul 1.7.3 has no built-in read-only policy, and Read must not add one: it would count as data to migrate.
func TestReadAddsNoBuiltinPolicy(t *testing.T) {
	source, stored := must(Read(fromFile(aclFixture))), 0
	must(Scan(fromFile(aclFixture), func(r Record) error {
		if r.Type == typeACLPolicy {
			stored++
		}
		return nil
	}))
	if got := maps.Collect(must(NewInventory(source.State)).Counts())["ACL policies"]; got != stored {
		t.Errorf("Counts() = %d ACL policies, want %d as stored in %s", got, stored, aclFixture)
	}
}

func TestKeysRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want fsm.State
		key := rapid.Map(rapid.SliceOfN(rapid.Byte(), 1, 40), func(b []byte) string { return string(b) })
		entries := rapid.MapOf(key, rapid.Make[api.DirEntry]()).Draw(t, "entries")
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			e := entries[key]
			e.Key, e.LockIndex = key, e.LockIndex/2
			want.KV.Entries = append(want.KV.Entries, &e)
			want.KV.Tombstones = append(want.KV.Tombstones, kv.Tombstone{Key: key, Index: e.CreateIndex})
			want.KV.Freed = append(want.KV.Freed, kv.Freed{Key: key, Index: 1, Delay: time.Second})
			want.KV.LockMarks = append(want.KV.LockMarks, kv.LockMark{Key: key, LockIndex: e.LockIndex + 1})
		}
		want.KV.Index = rapid.Uint64().Draw(t, "index")
		got := must(Read(restoreAndSave(&Snapshot{State: &want})))
		if diff := gocmp.Diff(want.KV, got.State.KV, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("keys after Write and Read (-want +got):\n%s", diff)
		}
	})
}

type object = map[string]any

// encodeState returns a state.bin with a header and one record.
func encodeState(header object, t Type, value any) []byte {
	var b bytes.Buffer
	codec.NewEncoder(&b, newHandle()).MustEncode(header)
	b.WriteByte(byte(t))
	codec.NewEncoder(&b, newHandle()).MustEncode(value)
	return b.Bytes()
}

func TestLoginRecordsRoundTrip(t *testing.T) {
	for _, c := range []struct {
		typ    Type
		record object
	}{
		{typeACLMethod, object{
			"Name": "nomad", "Type": "jwt", "DisplayName": "N", "Description": "d", "MaxTokenTTL": uint64(time.Hour),
			"TokenLocality": "global", "CreateIndex": int64(3), "ModifyIndex": int64(4),
			"Config": object{
				"JWKSURL": "https://nomad/?a&b", "BoundAudiences": []any{"consul.io"}, "ClockSkewLeeway": 6e10,
				"ClaimMappings": object{"a": "b"},
			},
		}},
		{typeACLMethod, object{"Name": "k8s", "Type": "kubernetes", "Config": object{"Host": "https://k8s"}}},
		{typeACLRule, object{
			"ID": "da89e3f0-ccd3-75f6-6827-fa7b3149af8a", "Description": "d", "AuthMethod": "k8s",
			"Selector": "serviceaccount.name == web", "BindType": "templated-policy", "BindName": "builtin/node",
			"BindVars": object{"Name": "${serviceaccount.name}"}, "CreateIndex": int64(5), "ModifyIndex": int64(6),
		}},
	} {
		source := must(Read(rawSource(encodeState(object{"LastIndex": 9}, c.typ, c.record))))
		var got any
		must(Scan(restoreAndSave(source), func(r Record) error {
			if r.Type == c.typ {
				return r.decode(&got)
			}
			return nil
		}))
		if diff := gocmp.Diff(c.record, withoutEmpty(got)); diff != "" || len(source.Omitted) > 0 {
			t.Errorf("%v record after a restore and a save, with the omissions %v (-Consul +got):\n%s", c.typ, source.Omitted, diff)
		}
		want, restored := must(NewInventory(source.State)), must(NewInventory(must(Read(restoreAndSave(source))).State))
		if got := restored.Digest(); got != want.Digest() || got == must(NewInventory(&fsm.State{})).Digest() {
			t.Errorf("Digest() with a restored %v record = %s, want %s, unlike that of an empty state", c.typ, got, want.Digest())
		}
	}
}

func TestLoadReportsOmissionsAndErrors(t *testing.T) {
	consul, key := object{"LastIndex": 9}, object{"Key": "k"}
	for _, tt := range []struct {
		header object
		typ    Type
		record any
		want   string // in the error, or in the summary below
	}{
		{consul, typeKV, object{"Key": "k", "Namespace": "default"}, "keys=1 nodes=0 omitted []"},
		{consul, typeKV, object{"Key": "k", "Namespace": "a"},
			`keys=0 nodes=0 omitted [KVS records with Namespace "a": 1]`},
		{consul, typeKV, object{"Key": "k", "New": 1}, `keys=1 nodes=0 omitted [values of the field "KVS.New": 1]`},
		{consul, typeRegister, object{"Node": "n", "PeerName": "p"},
			`nodes=0 omitted [Register records with PeerName "p": 1]`},
		{consul, 200, []int{1}, "omitted [Unknown(200) records: 1]"},
		{consul, typeChunking, object{"ChunkMap": map[uint64][]int{7: {1}}}, "unfinished writes of large values: 1"},
		{consul, typeKV, object{}, "record 1 (KVS) of state.bin: the entry has no key"},
		{consul, typeRegister, object{"Node": "n", "Check": object{"Node": "m"}}, `names the node "m"`},
		{consul, typeACLPolicy, object{"ID": "1", "Name": "bad", "Rules": "key {"}, `policy "bad"`},
		{object{}, typeKV, key, "not a Tribune or Consul snapshot"},
		{object{"LastIndex": uint64(math.MaxUint64)}, typeKV, key, "above the limit"},
		{object{"LastIndex": 9, "Tribune": object{"Format": 2}}, typeKV, key, "upgrade Tribune"},
	} {
		s, err := Load(rawSource(encodeState(tt.header, tt.typ, tt.record)))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("keys=%d nodes=%d omitted %s",
				len(s.State.KV.Entries), len(s.State.Catalog.Nodes), s.Omissions())
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("Load(%v, %v %v) = %s, want it to contain %s", tt.header, tt.typ, tt.record, got, tt.want)
		}
	}
}

func TestCompare(t *testing.T) {
	s := must(Read(fromFile(fixture))).State
	source := must(NewInventory(s))
	s.KV.Entries[0].ModifyIndex++
	s.KV.Entries[1].Key = "renamed"
	s.KV.Entries = s.KV.Entries[:8]
	want := Difference{
		Kind: "keys", Total: 9, Different: []string{"app/binary"}, Missing: []string{"app/empty"},
		Added: []string{"renamed"}, Volatile: []string{"lock/ttl"},
	}
	if diff := gocmp.Diff(want, source.Compare(must(NewInventory(s)))[0]); diff != "" {
		t.Errorf("Compare (-want +got):\n%s", diff)
	}
}

// FuzzLoad checks that any snapshot that loads can be saved and loaded again.
func FuzzLoad(f *testing.F) {
	for _, name := range []string{fixture, aclFixture} {
		must(Scan(fromFile(name), func(r Record) error {
			f.Add(append(append([]byte("\x81\xa9LastIndex\x7f"), byte(r.Type)), r.raw...))
			return nil
		}))
	}
	f.Fuzz(func(t *testing.T, state []byte) {
		if s, err := Load(rawSource(state)); err == nil {
			if _, err := Load(restoreAndSave(s)); err != nil {
				t.Errorf("Load(%q, restored and saved again) = %v, want nil", state, err)
			}
		}
	})
}
