package local_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/local"
	"tribune/internal/testenv"
)

func TestZeroWarningWeightIsWrittenOnce(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(api.ServiceDefinition{Name: "web", Weights: &api.Weights{Passing: 5}}, false))
		a.wantWrites("register web")
		time.Sleep(10 * time.Minute)
		a.wantWrites("")
	})
}

func TestServiceIsRestoredWithItsChecks(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("alive")), false))
		a.settle()
		if _, err := a.catalog.Deregister(t.Context(), api.DeregisterRequest{Node: node}); err != nil {
			t.Fatal(err)
		}
		a.catalog.take()
		moved := web(ttl("alive"))
		moved.Port = 81
		a.must(a.AddService(moved, false))
		a.wantWrites("register web1 with alive critical")
	})
}

func TestCheckRestoresItsServiceAndOtherChecks(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(http("up"), ttl("alive")), false))
		a.settle()
		if _, err := a.catalog.Deregister(t.Context(), api.DeregisterRequest{Node: node}); err != nil {
			t.Fatal(err)
		}
		a.must(a.Touch("alive", api.HealthPassing, ""))
		a.settle()
		found, err := a.catalog.NodeChecks(t.Context(), api.CatalogRequest{Node: node})
		if err != nil || len(found.Items) != 2 || !a.InSync() {
			t.Errorf("NodeChecks() = %+v, %v; want two checks and the agent in sync", found.Items, err)
		}
	})
}

func TestSyncRecoversSoonAfterFailure(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.catalog.fail(fault.New(fault.NoLeader, "No cluster leader"))
		a.must(a.AddService(web(ttl("alive")), false))
		time.Sleep(time.Minute)
		a.must(a.Touch("alive", api.HealthPassing, ""))
		a.wantWrites("")
		if a.InSync() {
			t.Error("InSync() = true while the catalog fails, want false")
		}
		a.catalog.fail(nil)
		time.Sleep(17 * time.Second)
		a.wantWrites("register web1 with alive passing")
	})
}

func TestSyncIsRetriedAfterPartition(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.catalog.fail(fault.New(fault.Unavailable, "No known Consul servers"))
		a.must(a.AddService(web(), false))
		time.Sleep(20 * time.Second) // the backoff has reached its maximum, and ends after 30 s
		a.catalog.fail(nil)
		a.reunited <- struct{}{}
		time.Sleep(time.Second)
		a.wantWrites("register web1")
	})
}

func TestFlushWaitsForCatalog(t *testing.T) {
	withAgent(t, func(a *agent) {
		timeFlush := func() time.Duration {
			start := time.Now()
			a.Flush(a.Context())
			return time.Since(start)
		}
		a.catalog.latency = 400 * time.Millisecond
		a.must(a.AddService(web(ttl("alive")), false))
		a.settle()
		a.must(a.AddCheck(api.CheckDefinition{Name: "x", TTL: time.Minute})) // while the service is written
		timeFlush()
		if got := a.catalog.take(); got != "register web1 with alive critical, register x critical" {
			t.Errorf("writes before Flush() returned = %q, want the service and both checks", got)
		}
		if d := timeFlush(); d != 0 {
			t.Errorf("Flush() without changes took %v, want 0", d)
		}
		a.catalog.fail(fault.New(fault.NoLeader, "No cluster leader"))
		a.must(a.RemoveCheck("x"))
		if d := timeFlush(); d > 10*time.Second {
			t.Errorf("Flush() with a failing catalog took %v, want at most 10s", d)
		}
		a.catalog.fail(nil)
		timeFlush()
		a.catalog.latency = time.Minute
		a.must(a.RemoveService("web1"))
		for _, want := range []time.Duration{time.Second, 200 * time.Millisecond} {
			if d := timeFlush(); d != want {
				t.Errorf("Flush() with a catalog that does not respond took %v, want %v", d, want)
			}
		}
		a.StopSync()
		if d := timeFlush(); d != 0 {
			t.Errorf("Flush() after StopSync took %v, want 0", d)
		}
	})
}

func TestRemovalDuringRegistration(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.catalog.latency = time.Second
		a.must(a.AddService(web(ttl("alive")), false))
		time.Sleep(time.Second / 2)
		a.must(a.RemoveService("web1"))
		time.Sleep(10 * time.Second)
		a.wantWrites("register web1 with alive critical, deregister web1")
		a.must(a.AddCheck(api.CheckDefinition{Name: "x", TTL: time.Minute}))
		time.Sleep(time.Second / 2)
		a.must(a.RemoveCheck("x"))
		time.Sleep(10 * time.Second)
		a.wantWrites("register x critical, deregister x")
	})
}

// A delayed registration of a service that the agent no longer has may reach the catalog after the agent has
// read the catalog's services, but before it reads the checks.
func TestDelayedServiceIsNotLeftWithoutCheck(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.settle()
		a.catalog.take()
		register := func() {
			r := api.RegisterRequest{
				Node: node, SkipNodeUpdate: true, Service: &api.NodeService{ID: "web1", Service: "web"},
				Check: &api.HealthCheck{Node: node, CheckID: "alive", ServiceID: "web1", Status: api.HealthCritical},
			}
			if _, err := a.catalog.Register(t.Context(), r); err != nil {
				t.Error(err)
			}
		}
		a.catalog.betweenReads.Store(&register)
		time.Sleep(2 * time.Minute)
		a.wantWrites("register alive critical, deregister web1alive")
		if found, err := a.catalog.NodeServices(t.Context(), api.CatalogRequest{Node: node}); err != nil ||
			len(found.Services) > 0 {
			t.Errorf("NodeServices() = %+v, %v; want none", found.Services, err)
		}
	})
}

func TestDeniedRegistrationIsRetriedAtNextFullSync(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.catalog.fail(fault.New(fault.Denied, "Permission denied"))
		a.must(a.AddService(web(), false))
		a.settle()
		a.catalog.fail(nil)
		time.Sleep(20 * time.Second)
		a.wantWrites("")
		time.Sleep(2 * time.Minute)
		a.wantWrites("register web1")
	})
}

// denyForWantOfNode makes the catalog deny services as it does while it lacks the node.
func (a *agent) denyForWantOfNode() {
	denial := fault.New(fault.Denied, "Permission denied: token lacks permission 'node:write' on %q", node)
	a.catalog.locked(func() { a.catalog.denyService = denial })
}

func TestServiceFollowsItsNodeSoon(t *testing.T) {
	withAgent(t, func(a *agent) {
		for _, name := range []string{"first", "second", "third"} { // each begins with the shortest delay
			a.denyForWantOfNode()
			a.must(a.AddService(api.ServiceDefinition{Name: name}, false))
			time.Sleep(2 * time.Second)
			a.catalog.locked(func() { a.catalog.denyService = nil })
			time.Sleep(2 * time.Second)
			a.wantWrites("register " + name)
		}
	})
}

func TestLastingDenialCausesFewFullSyncs(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddCheck(api.CheckDefinition{Name: "beat", TTL: time.Hour}))
		a.denyForWantOfNode()
		for _, c := range []struct{ least, most int }{{10, 16}, {9, 10}} { // the first period includes the backoff
			a.catalog.locked(func() { a.catalog.comparisons = 0 })
			for second := range 600 {
				a.must(a.Touch("beat", api.HealthPassing, fmt.Sprint(second)))
				if second%10 == 0 {
					a.must(a.AddService(api.ServiceDefinition{Name: "web", Port: second}, false))
				}
				time.Sleep(time.Second)
			}
			a.catalog.locked(func() {
				if got := a.catalog.comparisons; got < c.least || got > c.most {
					t.Errorf("full syncs in ten minutes = %d, want %d to %d", got, c.least, c.most)
				}
			})
		}
	})
}

func TestOutputChangeIsDelayed(t *testing.T) {
	withOutputDelay(t, func(a *agent) {
		a.must(a.AddService(web(http("up")), false))
		a.UpdateCheck("up", api.HealthPassing, "1")
		a.settle()
		a.catalog.take()
		for i := range 140 {
			a.UpdateCheck("up", api.HealthPassing, fmt.Sprint(i))
			time.Sleep(time.Second)
		}
		a.wantWrites("")
		time.Sleep(8 * time.Minute)
		a.wantWrites("register up passing")
		a.UpdateCheck("up", api.HealthCritical, "down")
		a.wantWrites("register up critical")
	})
}

func TestFirstOutputOfFailingCheckIsNotDelayed(t *testing.T) {
	withOutputDelay(t, func(a *agent) {
		a.must(a.AddService(web(http("up")), false))
		a.settle()
		a.catalog.take()
		a.UpdateCheck("up", api.HealthCritical, "connection refused")
		a.wantWrites("register up critical")
		for _, output := range []string{"timeout", "", "timeout"} {
			a.UpdateCheck("up", api.HealthCritical, output)
			a.wantWrites("")
		}
	})
}

// withOutputDelay starts an agent with an OutputDelay and calls f, without waiting for the first sync.
func withOutputDelay(t *testing.T, f func(a *agent)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		a := newAgent(t, l)
		a.outputDelay = 5 * time.Minute
		a.start(local.Definitions{})
		defer a.stop()
		f(a)
	})
}

func TestDelayedOutputReachesCatalog(t *testing.T) {
	withOutputDelay(t, func(a *agent) {
		catalogOutput := func() string {
			found, err := a.catalog.NodeChecks(t.Context(), api.CatalogRequest{Node: node})
			if err != nil || len(found.Items) != 1 {
				t.Fatalf("NodeChecks() = %+v, %v; want one check", found.Items, err)
			}
			return found.Items[0].Output
		}
		a.must(a.AddService(web(http("up")), false))
		a.UpdateCheck("up", api.HealthPassing, "old")
		a.settle()
		a.UpdateCheck("up", api.HealthPassing, "new")
		a.settle()
		a.catalog.fail(fault.New(fault.NoLeader, "No cluster leader"))
		time.Sleep(10 * time.Minute) // the push was due meanwhile
		if a.InSync() {
			t.Error("InSync() = true while the catalog fails, want false")
		}
		a.catalog.fail(nil)
		time.Sleep(2 * time.Minute)
		if got := catalogOutput(); got != "new" || !a.InSync() {
			t.Errorf("output in the catalog = %q, InSync() = %t; want new and true", got, a.InSync())
		}
		// An output that another client writes to the catalog is reverted.
		c := api.HealthCheck{CheckID: "up", Name: "Service 'web' check", ServiceID: "web1", Type: "http",
			Interval: "1s", Status: api.HealthPassing, Output: "forged"}
		if _, err := a.catalog.Register(t.Context(), api.RegisterRequest{Node: node, SkipNodeUpdate: true,
			Check: &c}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)
		if got := catalogOutput(); got != "new" {
			t.Errorf("output in the catalog = %q, want new", got)
		}
	})
}

func TestNodeMetaAndDiscardOutputMayChange(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.SetNodeMeta(map[string]string{"a": "b"}) // unchanged
		a.wantWrites("")
		a.SetNodeMeta(map[string]string{"a": "c"})
		a.wantWrites("register node")
		remote, err := a.catalog.NodeServices(t.Context(), api.CatalogRequest{Node: node})
		if err != nil || remote.Node.Meta["a"] != "c" || a.Node().Meta["a"] != "c" {
			t.Errorf("node in the catalog = %+v, %v; in the agent = %+v; want meta a=c in both", remote.Node, err, a.Node())
		}
		a.must(a.AddCheck(api.CheckDefinition{Name: "up", HTTP: "x"}))
		for _, discard := range []bool{false, true, false} {
			a.SetDiscardOutput(discard)
			a.UpdateCheck("up", api.HealthPassing, "noise")
			if got := a.Checks()[0].Output; (got == "") != discard {
				t.Errorf("output after SetDiscardOutput(%t) = %q, want empty: %t", discard, got, discard)
			}
		}
		time.Sleep(2 * time.Minute)
		a.catalog.take()
		time.Sleep(5 * time.Minute)
		a.wantWrites("")
	})
}

func TestDeregisterCriticalServiceAfter(t *testing.T) {
	withAgent(t, func(a *agent) {
		c := ttl("alive")
		c.DeregisterCriticalServiceAfter = 10 * time.Minute
		a.must(a.AddService(web(c), false))
		time.Sleep(9 * time.Minute)
		a.must(a.Touch("alive", api.HealthPassing, ""))
		a.must(a.Touch("alive", api.HealthCritical, ""))
		time.Sleep(9 * time.Minute)
		if len(a.Services()) != 1 {
			t.Fatalf("Services() after 9m of critical status = %v, want web1", a.Services())
		}
		time.Sleep(2 * time.Minute)
		if len(a.Services()) != 0 {
			t.Errorf("Services() after 11m of critical status = %v, want none", a.Services())
		}
		a.catalog.take()
	})
}

// step is an operation on the agent, a change of the catalog by another client, the start or end of a catalog
// outage, or a delay.
type step struct {
	kind   string
	id     string
	number int
}

func steps() *rapid.Generator[[]step] {
	return rapid.SliceOfN(rapid.Custom(func(rt *rapid.T) step {
		return step{
			kind: rapid.SampledFrom([]string{"add", "remove", "result", "remove check", "restart",
				"foreign register", "foreign deregister", "fail", "heal", "pause", "wait"}).Draw(rt, "kind"),
			id:     rapid.SampledFrom([]string{"a", "b", "c"}).Draw(rt, "id"),
			number: rapid.IntRange(0, 2).Draw(rt, "number"),
		}
	}), 1, 40)
}

// model is the expected set of registrations.
type model struct {
	services map[string]int    // port by service ID
	checks   map[string]string // status by check ID
}

// apply applies a step to the agent and to the model.
func (m model) apply(a *agent, s step) error {
	c := "of-" + s.id
	ctx := context.Background()
	switch s.kind {
	case "add":
		m.services[s.id] = s.number
		if m.checks[c] == "" {
			m.checks[c] = api.HealthCritical
		}
		return a.AddService(api.ServiceDefinition{Name: s.id, Port: s.number, Check: &api.CheckDefinition{CheckID: c,
			TTL: time.Hour}}, false)
	case "remove":
		_, exists := m.services[s.id]
		delete(m.services, s.id)
		delete(m.checks, c)
		if err := a.RemoveService(s.id); (err == nil) != exists {
			return fmt.Errorf("RemoveService(%s) = %v, want success: %t", s.id, err, exists)
		}
	case "result":
		status := []string{api.HealthPassing, api.HealthWarning, api.HealthCritical}[s.number]
		a.UpdateCheck(c, status, "")
		if m.checks[c] != "" {
			m.checks[c] = status
		}
	case "remove check":
		exists := m.checks[c] != ""
		delete(m.checks, c)
		if err := a.RemoveCheck(c); (err == nil) != exists {
			return fmt.Errorf("RemoveCheck(%s) = %v, want success: %t", c, err, exists)
		}
	case "restart":
		a.stop()
		a.start(local.Definitions{})
		for c := range m.checks {
			m.checks[c] = api.HealthCritical // only Touch saves a result on disk, not UpdateCheck
		}
	case "foreign register":
		n := []string{"a", "b", "x"}[s.number]
		_, _ = a.catalog.Register(ctx, api.RegisterRequest{Node: node, Address: "10.9.9.9",
			Service: &api.NodeService{ID: n, Service: "other"}, Check: &api.HealthCheck{CheckID: "of-" + n, ServiceID: n}})
	case "foreign deregister":
		_, _ = a.catalog.Deregister(ctx, api.DeregisterRequest{Node: node, ServiceID: []string{"", "a", "b"}[s.number]})
	case "fail":
		a.catalog.fail(fault.New(fault.NoLeader, "No cluster leader"))
	case "heal":
		a.catalog.fail(nil)
	case "pause": // short enough to end in the middle of a write
		time.Sleep(time.Duration(s.number*5) * time.Millisecond)
	case "wait":
		time.Sleep(time.Duration(s.number*30) * time.Second)
	}
	return nil
}

// maxSyncTime is the longest time until the next full sync, with a margin for its writes.
const maxSyncTime = time.Minute + time.Minute/16 + 2*time.Second

// TestLongAntiEntropyConverges compares anti-entropy with a model: after any operations on the agent and
// any changes by other clients, the catalog soon holds exactly the agent's registrations.
func TestLongAntiEntropyConverges(t *testing.T) {
	testenv.Long(t)
	rapid.Check(t, func(rt *rapid.T) {
		sequence := steps().Draw(rt, "steps")
		var failure error
		lab.Test(t, func(t *testing.T, l *lab.Lab) {
			a := newAgent(t, l)
			a.catalog.latency = 7 * time.Millisecond
			a.start(local.Definitions{})
			defer func() { a.stop() }()
			m := model{map[string]int{}, map[string]string{}}
			for _, s := range sequence {
				if failure = m.apply(a, s); failure != nil {
					return
				}
			}
			a.catalog.fail(nil)
			time.Sleep(maxSyncTime)
			failure = m.compare(a)
		})
		if failure != nil {
			rt.Fatal(failure)
		}
	})
}

func (m model) compare(a *agent) error {
	ctx := context.Background()
	remote, err := a.catalog.NodeServices(ctx, api.CatalogRequest{Node: node})
	found, err2 := a.catalog.NodeChecks(ctx, api.CatalogRequest{Node: node})
	if err := errors.Join(err, err2); err != nil {
		return err
	}
	services := map[string]int{}
	checks := map[string]string{}
	for _, n := range remote.Services {
		services[n.ID] = n.Port
	}
	for _, c := range found.Items {
		checks[c.CheckID] = c.Status
	}
	if remote.Node == nil || remote.Node.Address != "10.0.0.1" || !maps.Equal(services, m.services) ||
		!maps.Equal(checks, m.checks) {
		return fmt.Errorf("catalog = node %+v, services %v, checks %v\nwant address 10.0.0.1, services %v, checks %v",
			remote.Node, services, checks, m.services, m.checks)
	}
	if !a.InSync() {
		return errors.New("InSync() = false, want true")
	}
	return nil
}
