package local_test

import (
	"slices"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/local"
)

func TestExternalCatalogChangesAreReverted(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("alive")), false))
		a.must(a.AddService(api.ServiceDefinition{Name: "db", Tags: []string{"a"}, EnableTagOverride: true}, false))
		a.settle()
		registerDirectly := func(r api.RegisterRequest) {
			r.Node, r.Address = node, "10.0.0.1"
			if _, err := a.catalog.Register(t.Context(), r); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := a.catalog.Deregister(t.Context(), api.DeregisterRequest{Node: node, ServiceID: "web1"}); err != nil {
			t.Fatal(err)
		}
		registerDirectly(api.RegisterRequest{Service: &api.NodeService{ID: "stray", Service: "stray"},
			SkipNodeUpdate: true})
		registerDirectly(api.RegisterRequest{Check: &api.HealthCheck{CheckID: "lost", Name: "lost"}, SkipNodeUpdate: true})
		registerDirectly(api.RegisterRequest{Check: &api.HealthCheck{CheckID: api.SerfCheckID, Name: "x"},
			Service: &api.NodeService{ID: "consul", Service: "consul"}, SkipNodeUpdate: true})
		registerDirectly(api.RegisterRequest{Service: &api.NodeService{ID: "db", Service: "db", Tags: []string{"b"},
			EnableTagOverride: true, Weights: api.Weights{Passing: 1, Warning: 1}}})
		a.catalog.take()
		time.Sleep(2 * time.Minute)
		// The last direct registration also cleared the node's metadata, which the registration of web1 restores.
		a.wantWrites("deregister stray, register web1 with alive critical, deregister lost")
		if n := a.Services(); n[0].ID != "db" || !slices.Equal(n[0].Tags, []string{"b"}) {
			t.Errorf("Services() = %+v, want db with tag b first", n)
		}
		time.Sleep(2 * time.Minute)
		a.wantWrites("")
		if !a.InSync() {
			t.Error("InSync() = false, want true")
		}
	})
}

// TestAgentTakesNameBack: another node takes the name, as it may while gossip sees the agent as dead. The agent
// notices at its next write to the catalog, or at its next full sync (anti-entropy).
func TestAgentTakesNameBack(t *testing.T) {
	for _, c := range []struct {
		name       string
		change     func(a *agent)
		within     time.Duration
		wantWrites string
	}{
		{"write", func(a *agent) { a.must(a.Touch("alive", api.HealthPassing, "")) }, 2 * time.Second,
			"register alive passing, register db, register web1 with alive passing"},
		{"full sync", func(*agent) {}, 2 * time.Minute, "register db, register web1 with alive critical"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				a.must(a.AddService(web(ttl("alive")), false))
				a.must(a.AddService(api.ServiceDefinition{Name: "db"}, false))
				a.settle()
				other := api.RegisterRequest{Node: node, ID: "22222222-2222-4333-8444-555555555555", Address: "10.0.0.9",
					Service: &api.NodeService{ID: "other", Service: "other"}}
				if _, err := a.catalog.Register(t.Context(), other); err != nil {
					t.Fatal(err)
				}
				a.catalog.take()
				c.change(a)
				time.Sleep(c.within)
				a.wantWrites(c.wantWrites)
				found, err := a.catalog.NodeServices(t.Context(), api.CatalogRequest{Node: node})
				if err != nil || len(found.Services) != 2 || found.Node.Address != "10.0.0.1" || !a.InSync() {
					t.Errorf("NodeServices() = %+v, %v, InSync() = %t; want db and web1 on the agent's node, in sync",
						found, err, a.InSync())
				}
			})
		})
	}
}

// At startup both a full sync and a push are due. The full sync must come first, or the push would
// overwrite the tags that EnableTagOverride protects.
func TestStartComparesBeforeWriting(t *testing.T) {
	db := api.ServiceDefinition{Name: "db", Tags: []string{"a"}, EnableTagOverride: true}
	for range 20 {
		withAgent(t, func(a *agent) {
			a.must(a.AddService(db, false))
			a.settle()
			r := api.RegisterRequest{Node: node, SkipNodeUpdate: true, Service: &api.NodeService{ID: "db",
				Service: "db", Tags: []string{"b"}, EnableTagOverride: true}}
			if _, err := a.catalog.Register(t.Context(), r); err != nil {
				t.Fatal(err)
			}
			a.restart(local.Definitions{Checks: []api.CheckDefinition{namedHTTP("up")}})
			if n := a.Services(); !slices.Equal(n[0].Tags, []string{"b"}) {
				t.Errorf("Services() = %+v, want tag b", n)
			}
		})
	}
}

// The agent token may remove the node's services and checks, but may not read them.
func TestRemovalDuringOutageOfHiddenEntries(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(a *agent)
		want   string
	}{
		{"service", func(a *agent) { a.must(a.RemoveService("web1")) }, "deregister web1"},
		{"maintenance", func(a *agent) { a.must(a.ServiceMaintenance("web1", false, "", "")) },
			"register web1 with alive critical, deregister _service_maintenance:web1"},
		{"service that was registered again", func(a *agent) {
			a.must(a.RemoveService("web1"))
			a.must(a.AddService(web(), false))
			a.must(a.RemoveService("web1"))
		}, "deregister web1"},
		{"check that was redefined", func(a *agent) {
			a.must(a.AddService(web(http("alive")), false))
			a.must(a.RemoveCheck("alive"))
		}, "register web1 with _service_maintenance:web1 critical, deregister alive"},
		{"service of the previous process", func(a *agent) {
			a.restart(local.Definitions{})
			a.must(a.RemoveService("web1"))
		}, "deregister web1"},
		{"service that the catalog never had", func(a *agent) {
			a.must(a.AddService(api.ServiceDefinition{Name: "job", Check: new(ttl("busy"))}, false))
			a.must(a.RemoveService("job"))
			a.must(a.RemoveService("web1"))
		}, "deregister web1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				a.must(a.AddService(web(ttl("alive")), false))
				a.settle()
				a.must(a.ServiceMaintenance("web1", true, "", ""))
				a.settle()
				a.catalog.take()
				a.catalog.locked(func() { a.catalog.hides = true })
				a.catalog.fail(fault.New(fault.NoLeader, "No cluster leader"))
				a.Sync()
				a.settle()
				c.change(a)
				a.settle()
				a.catalog.fail(nil)
				a.Sync()
				a.wantWrites(c.want)
			})
		})
	}
}

func TestPendingRemovalSparesForeignNode(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(), false))
		a.settle()
		other := api.RegisterRequest{Node: node, ID: "22222222-2222-4333-8444-555555555555", Address: "10.0.0.9",
			Service: &api.NodeService{ID: "web1", Service: "web"}}
		_, err := a.catalog.Register(t.Context(), other)
		a.must(err)
		a.catalog.take()
		a.catalog.fail(fault.New(fault.NoLeader, "No cluster leader"))
		a.must(a.RemoveService("web1"))
		a.settle()
		a.catalog.fail(nil)
		a.Sync()
		a.wantWrites("register node")
	})
}
