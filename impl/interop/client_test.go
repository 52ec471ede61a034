//go:build interop

package interop

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/serf/coordinate"
)

// TestOfficialClient tests the API with the official client, and checks that each endpoint that [endpoints]
// lists received a successful request, except those that need several servers.
func TestOfficialClient(t *testing.T) {
	c := startCluster(t, "", "enable_script_checks = true")
	for _, subtest := range []struct {
		name string
		test func(*testing.T, cluster)
	}{
		{"snapshots", testSnapshots},
		{"keyring", testKeyring},
		{"kv", testKV},
		{"reads", testReads},
		{"transactions", testTransactions},
		{"catalog", testCatalog},
		{"health", testHealth},
		{"services", testServices},
		{"ttl-check", testTTLCheck},
		{"check-types", testCheckTypes},
		{"maintenance", testMaintenance},
		{"sessions", testSessions},
		{"lock", testLock},
		{"semaphore", testSemaphore},
		{"watches", testWatches},
		{"queries", testQueries},
		{"coordinates", testCoordinates},
		{"events", testEvents},
		{"agent", testAgentSelf},
		{"members", testMembers},
	} {
		t.Run(subtest.name, func(t *testing.T) { subtest.test(t, c) })
	}
	if strings.Contains(flag.Lookup("test.run").Value.String(), "/") {
		return // -run selects subtests, so some may not have run
	}
	// These endpoints need several servers; the client's own test suite covers them.
	multiServer := []string{"DELETE /v1/operator/raft/peer", "POST /v1/operator/raft/transfer-leader"}
	if unused := c.requestLog.unused(slices.DeleteFunc(endpoints(t), func(e string) bool {
		return slices.Contains(multiServer, e)
	})); len(unused) > 0 {
		t.Errorf("these endpoints received no successful request, want at least one each:\n%s",
			strings.Join(unused, "\n"))
	}
}

// testSnapshots saves a snapshot and restores it, through the client agent.
func testSnapshots(t *testing.T, c cluster) {
	snapshot, _, err := c.client.Snapshot().Save(nil)
	must(t, err)
	_, err = c.client.KV().Put(&api.KVPair{Key: "after-the-save"}, nil)
	must(t, err)
	must(t, c.client.Snapshot().Restore(nil, snapshot))
	if pair, _, err := c.client.KV().Get("after-the-save", nil); pair != nil || err != nil {
		t.Errorf("Get after the restore = %v, %v; want no key", pair, err)
	}
}

// testKV covers the KV store, through the client agent.
func testKV(t *testing.T, c cluster) {
	kv := c.client.KV()
	put := func(key, value string, flags uint64) {
		_, err := kv.Put(&api.KVPair{Key: key, Value: []byte(value), Flags: flags}, nil)
		must(t, err)
	}
	put("site/a", "1", 42)
	put("site/b/c", "2", 0)
	put("other", "", 0)
	a, meta, err := kv.Get("site/a", nil)
	if err != nil || string(a.Value) != "1" || a.Flags != 42 || meta.LastIndex < a.ModifyIndex || !meta.KnownLeader {
		t.Errorf("Get() = %+v, %+v, %v; want the value 1, flags 42, LastIndex >= ModifyIndex and KnownLeader",
			a, meta, err)
	}
	if pair, _, err := kv.Get("site/none", nil); pair != nil || err != nil {
		t.Errorf("Get() of a missing key = %+v, %v; want nil", pair, err)
	}
	if all, _, err := kv.List("site/", nil); err != nil || len(all) != 2 || all[1].Key != "site/b/c" {
		t.Errorf("List() = %+v, %v; want two entries, site/b/c last", all, err)
	}
	if keys, _, err := kv.Keys("site/", "/", nil); err != nil || !slices.Equal(keys, []string{"site/a", "site/b/"}) {
		t.Errorf("Keys() = %q, %v; want [site/a site/b/]", keys, err)
	}
	stale := *a
	a.Value = []byte("3")
	if ok, _, err := kv.CAS(a, nil); !ok || err != nil {
		t.Errorf("CAS() with the current index = %t, %v; want true", ok, err)
	}
	if ok, _, err := kv.CAS(&stale, nil); ok || err != nil {
		t.Errorf("CAS() with a stale index = %t, %v; want false", ok, err)
	}
	if ok, _, err := kv.DeleteCAS(&stale, nil); ok || err != nil {
		t.Errorf("DeleteCAS() with a stale index = %t, %v; want false", ok, err)
	}
	_, err = kv.Put(&api.KVPair{Key: "big", Value: make([]byte, 512<<10+1)}, nil)
	if err == nil || !strings.Contains(err.Error(), "413") {
		t.Errorf("Put() of more than 512 KiB = %v, want status 413", err)
	}
	_, err = kv.DeleteTree("site/", nil)
	must(t, err)
	if remaining, _, err := kv.Keys("", "", nil); err != nil || !slices.Equal(remaining, []string{"other"}) {
		t.Errorf("Keys() after DeleteTree() = %q, %v; want [other]", remaining, err)
	}
	_, err = kv.Delete("other", nil)
	must(t, err)
}

// testReads covers the consistency modes and blocking queries.
func testReads(t *testing.T, c cluster) {
	kv := c.client.KV()
	_, err := c.server.KV().Put(&api.KVPair{Key: "r", Value: []byte("1")}, nil)
	must(t, err)
	for _, o := range []*api.QueryOptions{nil, {RequireConsistent: true}, {AllowStale: true}, {Datacenter: "dc1"}} {
		if p, _, err := kv.Get("r", o); err != nil || p == nil || string(p.Value) != "1" {
			t.Errorf("Get(r, %+v) = %+v, %v; want value 1", o, p, err)
		}
	}
	if _, _, err := kv.Get("r", &api.QueryOptions{Datacenter: "nowhere"}); err == nil ||
		!strings.Contains(err.Error(), "No path to datacenter") {
		t.Errorf("Get() in an unknown datacenter = %v, want No path to datacenter", err)
	}
	_, meta, err := kv.Get("r", nil)
	must(t, err)
	type response struct {
		pair *api.KVPair
		err  error
	}
	result := make(chan response, 1)
	go func() {
		p, _, err := kv.Get("r", &api.QueryOptions{WaitIndex: meta.LastIndex, WaitTime: stepTimeout})
		result <- response{p, err}
	}()
	if _, _, err := kv.Get("r", &api.QueryOptions{WaitIndex: meta.LastIndex,
		WaitTime: 100 * time.Millisecond}); err != nil {
		t.Errorf("blocking Get(r) that times out after 100ms: error = %v, want nil", err)
	}
	if len(result) != 0 {
		t.Error("blocking Get(r) returned before the key changed, want it to block")
	}
	_, err = c.server.KV().Put(&api.KVPair{Key: "r", Value: []byte("2")}, nil)
	must(t, err)
	if resp := <-result; resp.err != nil || string(resp.pair.Value) != "2" {
		t.Errorf("blocking Get(r) = %+v, %v; want value 2", resp.pair, resp.err)
	}
}

// testTransactions covers a committed transaction and one that is rolled back.
func testTransactions(t *testing.T, c cluster) {
	set := func(key string) *api.TxnOp {
		return &api.TxnOp{KV: &api.KVTxnOp{Verb: api.KVSet, Key: key, Value: []byte("v")}}
	}
	ok, response, _, err := c.client.Txn().Txn(api.TxnOps{
		set("t/1"), set("t/2"),
		{Node: &api.NodeTxnOp{Verb: api.NodeSet, Node: api.Node{Node: "txn", Address: "192.0.2.1"}}},
		{Service: &api.ServiceTxnOp{Verb: api.ServiceSet, Node: "txn", Service: api.AgentService{ID: "s",
			Service: "s", Port: 1}}},
		{Check: &api.CheckTxnOp{Verb: api.CheckSet, Check: api.HealthCheck{Node: "txn", CheckID: "up", Name: "up",
			Status: api.HealthPassing}}},
	}, nil)
	if !ok || err != nil || len(response.Results) != 5 {
		t.Errorf("Txn() = %t, %+v, %v; want success with 5 results", ok, response, err)
	}
	ok, response, _, err = c.client.Txn().Txn(api.TxnOps{set("t/3"),
		{KV: &api.KVTxnOp{Verb: api.KVCheckNotExists, Key: "t/1"}}}, nil)
	if ok || err != nil || len(response.Errors) != 1 || response.Errors[0].OpIndex != 1 {
		t.Errorf("Txn() with a failing operation = %t, %+v, %v; want one error, at operation 1", ok, response, err)
	}
	ok, kvs, _, err := c.client.KV().Txn(api.KVTxnOps{{Verb: api.KVGetTree, Key: "t/"},
		{Verb: api.KVDeleteTree, Key: "t/"}}, nil)
	if !ok || err != nil || len(kvs.Results) != 2 {
		t.Errorf("Txn() after the rollback = %t, %+v, %v; want success with 2 keys", ok, kvs, err)
	}
	_, err = c.client.Catalog().Deregister(&api.CatalogDeregistration{Node: "txn"}, nil)
	must(t, err)
}

// testQueries covers a prepared query and a template.
func testQueries(t *testing.T, c cluster) {
	register(t, c, "q1", "192.0.2.1", "pq", 80, api.HealthPassing, "v1")
	register(t, c, "q2", "192.0.2.2", "pq", 80, api.HealthPassing, "v2")
	register(t, c, "q3", "192.0.2.3", "pq", 80, api.HealthCritical, "v2")
	defer deregister(t, c, "q1", "q2", "q3")
	queries := c.client.PreparedQuery()
	q := &api.PreparedQueryDefinition{Name: "find-pq", Service: api.ServiceQuery{Service: "pq"},
		DNS: api.QueryDNSOptions{TTL: "7s"}}
	var err error
	q.ID, _, err = queries.Create(q, nil)
	must(t, err)
	if r, _, err := queries.Execute("find-pq", nil); err != nil || len(r.Nodes) != 2 || r.DNS.TTL != "7s" ||
		r.Datacenter != "dc1" {
		t.Errorf("Execute(find-pq) = %+v, %v; want two nodes in dc1 with a TTL of 7s", r, err)
	}
	q.Service.Tags = []string{"v2"}
	_, err = queries.Update(q, nil)
	must(t, err)
	if r, _, err := queries.Execute(q.ID, nil); err != nil || len(r.Nodes) != 1 || r.Nodes[0].Node.Node != "q2" {
		t.Errorf("Execute() by ID = %+v, %v; want q2", r, err)
	}
	if found, _, err := queries.Get(q.ID, nil); err != nil || len(found) != 1 || found[0].Service.Tags[0] != "v2" {
		t.Errorf("Get() = %+v, %v; want the query with the tag v2", found, err)
	}
	if all, _, err := queries.List(nil); err != nil || len(all) != 1 || all[0].ID != q.ID {
		t.Errorf("List() = %+v, %v; want the query", all, err)
	}
	_, err = queries.Delete(q.ID, nil)
	must(t, err)
	template := &api.PreparedQueryDefinition{
		Name: "by-tag-", Template: api.QueryTemplate{Type: "name_prefix_match"},
		Service: api.ServiceQuery{Service: "pq", Tags: []string{"${name.suffix}"}},
	}
	template.ID, _, err = queries.Create(template, nil)
	must(t, err)
	if r, _, err := queries.Execute("by-tag-v1", nil); err != nil || len(r.Nodes) != 1 || r.Nodes[0].Node.Node != "q1" {
		t.Errorf("Execute(by-tag-v1) = %+v, %v; want q1", r, err)
	}
	var explanation struct{ Query api.PreparedQueryDefinition }
	if _, err := c.client.Raw().Query("/v1/query/by-tag-v1/explain", &explanation, nil); err != nil ||
		explanation.Query.Service.Tags[0] != "v1" {
		t.Errorf("GET /v1/query/by-tag-v1/explain = %+v, %v; want the query with the tag v1", explanation, err)
	}
	_, err = queries.Delete(template.ID, nil)
	must(t, err)
}

// testCoordinates covers network coordinates and sorting by distance.
func testCoordinates(t *testing.T, c cluster) {
	for i, name := range []string{"near", "far"} {
		register(t, c, name, "192.0.2.1", "", 0, "")
		entry := &api.CoordinateEntry{Node: name, Coord: coordinate.NewCoordinate(coordinate.DefaultConfig())}
		entry.Coord.Vec[0] += float64(i) // seconds
		_, err := c.client.Coordinate().Update(entry, nil)
		must(t, err)
	}
	defer deregister(t, c, "near", "far")
	eventually(t, "both nodes have coordinates", func() error {
		all, _, err := c.client.Coordinate().Nodes(nil)
		hasCoordinate := map[string]bool{}
		for _, e := range all {
			hasCoordinate[e.Node] = true
		}
		if err == nil && !(hasCoordinate["near"] && hasCoordinate["far"]) {
			err = fmt.Errorf("Coordinate().Nodes() lists %v, want near and far", hasCoordinate)
		}
		return err
	})
	if far, _, err := c.client.Coordinate().Node("far", nil); err != nil || len(far) != 1 {
		t.Errorf("Coordinate().Node(far) = %+v, %v; want one", far, err)
	}
	if dcs, err := c.client.Coordinate().Datacenters(); err != nil || len(dcs) != 1 || dcs[0].Datacenter != "dc1" {
		t.Errorf("Coordinate().Datacenters() = %+v, %v; want dc1", dcs, err)
	}
	nodes, _, err := c.client.Catalog().Nodes(&api.QueryOptions{Near: "far"})
	if err != nil || nodes[0].Node != "far" {
		t.Errorf("Nodes(near=far) = %+v, %v; want far first", nodes, err)
	}
}

// testEvents covers a user event that the server fires for the client agent.
func testEvents(t *testing.T, c cluster) {
	id, _, err := c.server.Event().Fire(&api.UserEvent{Name: "deploy", Payload: []byte("v2"), NodeFilter: "^c"}, nil)
	must(t, err)
	eventually(t, "the client agent has the event", func() error {
		events, meta, err := c.client.Event().List("deploy", nil)
		if err == nil && (len(events) != 1 || events[0].ID != id || string(events[0].Payload) != "v2" ||
			meta.LastIndex != c.client.Event().IDToIndex(id)) {
			err = fmt.Errorf("List(deploy) = %+v, %+v; want the event %s and its index", events, meta, id)
		}
		return err
	})
	if events, _, err := c.server.Event().List("deploy", nil); err != nil || len(events) != 0 {
		t.Errorf("List(deploy) on the server = %+v, %v; want none, because of the node filter", events, err)
	}
}
