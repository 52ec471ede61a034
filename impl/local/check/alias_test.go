package check_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
)

// registry is a fake check.Local and check.Catalog that holds the services and checks of one node.
type registry struct {
	mu          sync.Mutex
	changed     chan struct{}
	index       uint64
	services    []string
	checks      []api.HealthCheck
	err         error // returned by NodeChecks and NodeServices
	servicesErr error // returned by NodeServices
	leaderless  bool  // NodeChecks refuses a query that limits the age of the data
	received    []api.CatalogRequest
}

func newRegistry(services ...string) *registry {
	return &registry{changed: make(chan struct{}), index: 10, services: services}
}

// set replaces or adds a check, and wakes waiters.
func (r *registry) set(h api.HealthCheck) {
	r.change(func() {
		i := slices.IndexFunc(r.checks, func(o api.HealthCheck) bool { return o.CheckID == h.CheckID })
		if i < 0 {
			r.checks = append(r.checks, h)
		} else {
			r.checks[i] = h
		}
	})
}

func (r *registry) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
	r.index++
	r.wake()
}

// fail makes catalog reads return err, or succeed again if err is nil. It does not change the index.
func (r *registry) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.err = err
	r.wake()
}

// wake wakes waiters. The caller holds mu.
func (r *registry) wake() {
	close(r.changed)
	r.changed = make(chan struct{})
}

// Changed implements check.Local.
func (r *registry) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

// ChecksOf implements check.Local.
func (r *registry) ChecksOf(service string) ([]api.HealthCheck, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []api.HealthCheck
	for _, h := range r.checks {
		if h.ServiceID == service {
			list = append(list, h)
		}
	}
	return list, slices.Contains(r.services, service)
}

// NodeChecks implements check.Catalog: a blocking query.
func (r *registry) NodeChecks(ctx context.Context, q api.CatalogRequest) (api.List[api.HealthCheck], error) {
	timeout := time.After(q.MaxQueryTime)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.received = append(r.received, q)
	tooStale := func() bool { return r.leaderless && q.MaxStaleDuration > 0 }
	for r.err == nil && !tooStale() && r.index <= q.MinQueryIndex {
		changed := r.changed
		r.mu.Unlock()
		expired := false
		select {
		case <-changed:
		case <-timeout:
			expired = true
		case <-ctx.Done():
		}
		r.mu.Lock()
		if ctx.Err() != nil {
			return api.List[api.HealthCheck]{}, ctx.Err()
		}
		if expired {
			break
		}
	}
	if tooStale() {
		return api.List[api.HealthCheck]{}, errors.New("No cluster leader")
	}
	return api.List[api.HealthCheck]{Items: slices.Clone(r.checks), QueryMeta: api.QueryMeta{Index: r.index}}, r.err
}

// NodeServices implements check.Catalog.
func (r *registry) NodeServices(_ context.Context, q api.CatalogRequest) (api.NodeServicesResponse, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var resp api.NodeServicesResponse
	if q.Node == "remote" {
		resp.Node = &api.Node{Node: q.Node}
	}
	for _, s := range r.services {
		resp.Services = append(resp.Services, api.NodeService{ID: s})
	}
	return resp, errors.Join(r.err, r.servicesErr)
}

func (r *registry) requests() []api.CatalogRequest {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.received)
}

func newCheck(node, id, service, status string) api.HealthCheck {
	return api.HealthCheck{Node: node, CheckID: id, Name: "check " + id, ServiceID: service, Status: status,
		Output: "status: " + status}
}

// Aliases of a local service and of another node's service behave alike.
func TestAliasHasWorstMirroredStatus(t *testing.T) {
	for node, d := range map[string]api.CheckDefinition{
		"local":  {AliasService: "db"},
		"remote": {AliasService: "db", AliasNode: "remote"},
	} {
		t.Run(node, func(t *testing.T) {
			inWorld(t, func(w *world) {
				r := newRegistry("db", "web")
				w.config.Local, w.config.Catalog = r, r
				k := w.start(d)
				w.wantResult(<-w.results, api.HealthPassing, "No checks found.")
				r.set(newCheck(node, "a", "db", api.HealthPassing))
				w.wantResult(<-w.results, api.HealthPassing, "All checks passing.")
				r.set(newCheck(node, "b", "db", api.HealthWarning))
				w.wantResult(<-w.results, api.HealthWarning, `Aliased check "check b" failing: status: warning`)
				r.set(newCheck(node, "e", "db", api.HealthPassing))
				r.set(newCheck(node, "z", "web", api.HealthCritical)) // another service's check
				w.wantNoResult()
				r.set(newCheck(node, "e", "db", api.HealthCritical))
				w.wantResult(<-w.results, api.HealthCritical, `Aliased check "check e" failing: status: critical`)
				r.set(newCheck(node, "e", "db", api.HealthPassing))
				w.wantResult(<-w.results, api.HealthWarning, `Aliased check "check b" failing: status: warning`)
				r.set(newCheck(node, "disk", "", api.HealthCritical)) // a node check
				w.wantResult(<-w.results, api.HealthCritical, `Aliased check "check disk" failing: status: critical`)
				r.change(func() {
					r.services = []string{"web"}
					r.checks = slices.DeleteFunc(r.checks, func(h api.HealthCheck) bool { return h.ServiceID == "db" })
				})
				w.wantResult(<-w.results, api.HealthCritical, "Service db could not be found on node "+node)
				w.stopPromptly(k)
			})
		})
	}
}

func TestAliasDoesNotMirrorItself(t *testing.T) {
	inWorld(t, func(w *world) {
		r := newRegistry("db")
		w.config.Local = r
		r.set(newCheck("local", "a", "db", api.HealthCritical))
		r.set(newCheck("local", "me", "", api.HealthCritical))
		k := w.start(api.CheckDefinition{CheckID: "me", AliasService: "db"})
		w.wantResult(<-w.results, api.HealthCritical, `Aliased check "check a" failing: status: critical`)
		r.set(newCheck("local", "a", "db", api.HealthPassing))
		w.wantResult(<-w.results, api.HealthPassing, "All checks passing.")
		w.stopPromptly(k)
	})
}

func TestAliasIgnoresNodeLevelAliases(t *testing.T) {
	for node, d := range map[string]api.CheckDefinition{
		"local":  {AliasService: "db"},
		"remote": {AliasService: "db", AliasNode: "remote"},
	} {
		inWorld(t, func(w *world) {
			r := newRegistry("db")
			w.config.Local, w.config.Catalog = r, r
			other := newCheck(node, "other", "", api.HealthCritical)
			other.Type = "alias"
			r.set(other)
			k := w.start(d)
			w.wantResult(<-w.results, api.HealthPassing, "No checks found.")
			w.stopPromptly(k)
		})
	}
}

// An alias truncates long outputs, and omits the output of another alias.
func TestAliasOutputIsBounded(t *testing.T) {
	inWorld(t, func(w *world) {
		r := newRegistry("db")
		w.config.Local = r
		w.config.OutputMaxSize = 5
		r.set(newCheck("local", "b", "db", api.HealthWarning))
		k := w.start(api.CheckDefinition{AliasService: "db"})
		w.wantResult(<-w.results, api.HealthWarning,
			`Aliased check "check b" failing: statu ... (captured 5 of 15 bytes)`)
		other := newCheck("local", "a", "db", api.HealthCritical)
		other.Type = "alias"
		r.set(other)
		w.wantResult(<-w.results, api.HealthCritical, `Aliased check "check a" failing`)
		other.Output = "something else"
		r.set(other)
		w.wantNoResult()
		w.stopPromptly(k)
	})
}

func TestNodeAliasMirrorsOnlyNodeChecks(t *testing.T) {
	inWorld(t, func(w *world) {
		r := newRegistry("db")
		w.config.Catalog = r
		k := w.start(api.CheckDefinition{AliasNode: "elsewhere"})
		w.wantResult(<-w.results, api.HealthCritical, "Node elsewhere could not be found")
		k.Stop()
		k = w.start(api.CheckDefinition{CheckID: "same", AliasNode: "remote"})
		w.wantResult(<-w.results, api.HealthPassing, "No checks found.")
		r.set(newCheck("remote", "a", "db", api.HealthCritical))
		w.wantNoResult()
		r.set(newCheck("remote", "same", "", api.HealthWarning)) // another node's check with the same ID
		w.wantResult(<-w.results, api.HealthWarning, `Aliased check "check same" failing: status: warning`)
		w.stopPromptly(k)
	})
}

func TestRemoteAliasUsesStaleBlockingQueries(t *testing.T) {
	inWorld(t, func(w *world) {
		r := newRegistry("db")
		w.config.Catalog = r
		k := w.start(api.CheckDefinition{AliasNode: "remote", AliasService: "db", Token: "secret"})
		<-w.results
		time.Sleep(10*time.Minute + time.Second)
		w.lab.Quiesce()
		received := r.requests()
		if len(received) != 12 {
			t.Errorf("NodeChecks() was called %d times in ten minutes, want 12", len(received))
		}
		for i, q := range received {
			if q.Node != "remote" || q.Token != "secret" || !q.AllowStale || q.MaxStaleDuration == 0 ||
				q.MaxQueryTime != time.Minute || i > 0 && q.MinQueryIndex != 10 {
				t.Errorf("query %d = %+v, want Node remote, Token secret, AllowStale, a MaxStaleDuration, "+
					"MaxQueryTime 1m and, after the first query, MinQueryIndex 10", i, q)
			}
		}
		w.wantNoResult()
		w.stopPromptly(k)
	})
}

func TestAliasIsCriticalWhileCatalogIsUnreadable(t *testing.T) {
	inWorld(t, func(w *world) {
		r := newRegistry("db")
		w.config.Catalog = r
		k := w.start(api.CheckDefinition{AliasNode: "remote", AliasService: "db"})
		w.wantResult(<-w.results, api.HealthPassing, "No checks found.")
		r.change(func() { r.err = errors.New("No cluster leader") })
		w.wantNoResult() // a single failure may be due to an election
		w.wantResult(<-w.results, api.HealthCritical, "Failure checking aliased node or service: No cluster leader")
		before := len(r.requests())
		time.Sleep(time.Hour)
		if calls := len(r.requests()) - before; calls < 50 || calls > 80 {
			t.Errorf("NodeChecks() was called %d times in an hour of errors, want 50 to 80", calls)
		}
		w.wantNoResult()
		r.change(func() { r.err = nil })
		w.wantResult(<-w.results, api.HealthPassing, "No checks found.")
		r.change(func() {
			r.services = nil
			r.servicesErr = errors.New("No cluster leader")
		})
		w.wantNoResult() // the failed read does not show that the service is gone
		r.change(func() { r.servicesErr = nil })
		w.wantResult(<-w.results, api.HealthCritical, "Service db could not be found on node remote")
		r.change(func() { r.err = errors.New("No cluster leader") })
		time.Sleep(10 * time.Minute)
		<-w.results
		w.stopPromptly(k) // while it waits for its next attempt
	})
}

func TestAliasRecoversSoonAfterServersReturn(t *testing.T) {
	inWorld(t, func(w *world) {
		r := newRegistry("db")
		w.config.Catalog = r
		k := w.start(api.CheckDefinition{AliasNode: "remote", AliasService: "db"})
		w.wantResult(<-w.results, api.HealthPassing, "No checks found.")
		r.fail(errors.New("No cluster leader"))
		w.wantResult(<-w.results, api.HealthCritical, "Failure checking aliased node or service: No cluster leader")
		r.fail(nil)
		start := time.Now()
		w.wantResult(<-w.results, api.HealthPassing, "No checks found.")
		if took := time.Since(start); took > 2*time.Second {
			t.Errorf("the alias passed %v after the catalog recovered, want at most 2s", took)
		}
		w.stopPromptly(k)
	})
}

func TestAliasOutlastsTimeWithoutLeader(t *testing.T) {
	inWorld(t, func(w *world) {
		r := newRegistry("db")
		w.config.Catalog = r
		r.set(newCheck("remote", "a", "db", api.HealthPassing))
		k := w.start(api.CheckDefinition{AliasNode: "remote", AliasService: "db"})
		w.wantResult(<-w.results, api.HealthPassing, "All checks passing.")
		r.change(func() { r.leaderless = true })
		time.Sleep(2 * time.Minute)
		w.wantNoResult()

		r.change(func() { // the server that responds from now on lags behind
			r.index = 1
			r.checks[0].Status = api.HealthCritical
		})
		time.Sleep(2 * time.Minute)
		w.wantNoResult()

		// After a time in which no server responds, the last result counts again.
		r.change(func() { r.err = errors.New("no server") })
		w.wantResult(<-w.results, api.HealthCritical, "Failure checking aliased node or service: no server")
		r.change(func() { r.err = nil })
		w.wantResult(<-w.results, api.HealthPassing, "All checks passing.")

		// Recent data count whatever their index, as after the cluster was rebuilt.
		r.change(func() { r.leaderless = false })
		w.wantResult(<-w.results, api.HealthCritical, `Aliased check "check a" failing: status: passing`)
		w.stopPromptly(k)
	})
}

func TestAliasTimesOutOnUnresponsiveServer(t *testing.T) {
	inWorld(t, func(w *world) {
		w.config.Catalog = unresponsiveCatalog{}
		k := w.start(api.CheckDefinition{AliasNode: "remote", AliasService: "db"})
		w.wantResult(<-w.results, api.HealthCritical,
			"Failure checking aliased node or service: context deadline exceeded")
		w.stopPromptly(k)
	})
}

type unresponsiveCatalog struct{}

func (unresponsiveCatalog) NodeChecks(ctx context.Context, _ api.CatalogRequest) (api.List[api.HealthCheck], error) {
	<-ctx.Done()
	return api.List[api.HealthCheck]{}, ctx.Err()
}

func (unresponsiveCatalog) NodeServices(ctx context.Context, _ api.CatalogRequest) (api.NodeServicesResponse, error) {
	<-ctx.Done()
	return api.NodeServicesResponse{}, ctx.Err()
}

func TestAliasIgnoresLetterCase(t *testing.T) {
	inWorld(t, func(w *world) {
		r := newRegistry("db")
		w.config.Catalog = r
		defer w.start(api.CheckDefinition{AliasService: "DB", AliasNode: "remote"}).Stop()
		w.wantResult(<-w.results, api.HealthPassing, "No checks found.")
		r.set(newCheck("remote", "a", "Db", api.HealthCritical))
		w.wantResult(<-w.results, api.HealthCritical, `Aliased check "check a" failing: status: critical`)
	})
}
