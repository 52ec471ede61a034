package cache_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/metrics"
	"tribune/impl/client/cache"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// catalog is a fake Source that blocks like a server. Each response has a single node or service, which is
// named after the current index.
type catalog struct {
	mu       sync.Mutex
	index    uint64
	err      error
	delay    time.Duration // of each response
	requests int
	last     api.CatalogRequest
	changed  chan struct{}
}

func (c *catalog) set(index uint64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.index, c.err = index, err
	close(c.changed)
	c.changed = make(chan struct{})
}

// takeCount returns the number of requests since the last call.
func (c *catalog) takeCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.requests
	c.requests = 0
	return n
}

func (c *catalog) lastRequest() api.CatalogRequest {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

func (c *catalog) read(ctx context.Context, r api.CatalogRequest) (string, api.QueryMeta, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.requests++
	c.last = r
	timeout := time.After(r.MaxQueryTime)
	startIndex := c.index // a decreased index, as after a restore, ends the wait
	for expired := false; c.err == nil && r.MinQueryIndex >= c.index && c.index >= startIndex && !expired; {
		changed := c.changed
		c.mu.Unlock()
		select {
		case <-changed:
		case <-timeout:
			expired = true
		case <-ctx.Done():
			expired = true
		}
		c.mu.Lock()
	}
	return fmt.Sprint(c.index), api.QueryMeta{Index: c.index, KnownLeader: true}, c.err
}

func (c *catalog) HealthOfService(ctx context.Context, r api.CatalogRequest) (api.List[api.CheckServiceNode], error) {
	name, meta, err := c.read(ctx, r)
	if err != nil {
		return api.List[api.CheckServiceNode]{}, err
	}
	return api.List[api.CheckServiceNode]{Items: []api.CheckServiceNode{{Node: &api.Node{Node: name}}},
		QueryMeta: meta}, nil
}

func (c *catalog) ServiceNodes(ctx context.Context, r api.CatalogRequest) (api.List[api.CatalogService], error) {
	name, meta, err := c.read(ctx, r)
	if err != nil {
		return api.List[api.CatalogService]{}, err
	}
	return api.List[api.CatalogService]{Items: []api.CatalogService{{Node: name}}, QueryMeta: meta}, nil
}

func (c *catalog) Services(ctx context.Context, r api.CatalogRequest) (api.ServicesResponse, error) {
	name, meta, err := c.read(ctx, r)
	select {
	case <-time.After(c.delay):
	case <-ctx.Done():
	}
	if err != nil {
		return api.ServicesResponse{}, err
	}
	return api.ServicesResponse{Services: map[string][]string{name: nil}, QueryMeta: meta}, nil
}

// fixture is a cache in front of a catalog, in a synctest bubble.
type fixture struct {
	*testing.T
	catalog *catalog
	cache   *cache.Cache
}

func withFixture(t *testing.T, test func(fx fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &catalog{index: 10, changed: make(chan struct{})}
		fx := fixture{t, c, cache.New(c, api.QueryTimes{}, metrics.New())}
		test(fx)
		fx.cache.Close()
	})
}

// result is a read's response in a short form.
type result struct {
	name string
	hit  bool
	age  time.Duration
	err  error
}

func cachedRequest(change ...func(*api.CatalogRequest)) api.CatalogRequest {
	r := api.CatalogRequest{Service: "web"}
	r.Cache.Use = true
	for _, f := range change {
		f(&r)
	}
	return r
}

// health reads a refreshed result.
func (fx fixture) health(change ...func(*api.CatalogRequest)) result {
	resp, err := fx.cache.HealthOfService(fx.Context(), cachedRequest(change...))
	got := result{hit: resp.Cache.Hit, age: resp.Cache.Age, err: err}
	for _, item := range resp.Items {
		got.name += item.Node.Node
	}
	if err == nil && !resp.Cache.Used {
		fx.Error("HealthOfService(): Cache.Used = false, want true")
	}
	return got
}

// services reads an aging result.
func (fx fixture) services(change ...func(*api.CatalogRequest)) result {
	resp, err := fx.cache.Services(fx.Context(), cachedRequest(change...))
	got := result{hit: resp.Cache.Hit, age: resp.Cache.Age, err: err}
	for name := range resp.Services {
		got.name += name
	}
	return got
}

func (fx fixture) want(got, want result) {
	fx.Helper()
	if got != want {
		fx.Errorf("read = %+v, want %+v", got, want)
	}
}

func waitFor(index uint64) func(*api.CatalogRequest) {
	return func(r *api.CatalogRequest) { r.MinQueryIndex = index }
}

func TestRefreshedResult(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.want(fx.health(), result{name: "10"})
		fx.want(fx.health(), result{name: "10", hit: true})
		fx.catalog.set(11, nil)
		synctest.Wait()
		fx.want(fx.health(), result{name: "11", hit: true})
		time.Sleep(time.Hour)
		fx.want(fx.health(), result{name: "11", hit: true})
		if r := fx.catalog.lastRequest(); !r.AllowStale || r.MinQueryIndex != 11 || r.Cache.Use {
			fx.Errorf("last request to the source = %+v, want an uncached stale read with index 11", r)
		}
		if n := fx.catalog.takeCount(); n > 9 {
			fx.Errorf("the source received %d requests, want at most 9", n)
		}
	})
}

// TestReadersShareJSON checks that readers get the same pointer for an instance's JSON until the result changes.
func TestReadersShareJSON(t *testing.T) {
	withFixture(t, func(fx fixture) {
		read := func() *atomic.Pointer[[]byte] {
			resp, err := fx.cache.HealthOfService(fx.Context(), cachedRequest())
			if err != nil || len(resp.Items) != 1 || resp.Items[0].JSON == nil {
				fx.Fatalf("HealthOfService() = %+v, %v; want one item with a JSON pointer", resp.Items, err)
			}
			return resp.Items[0].JSON
		}
		first := read()
		if read() != first {
			fx.Error("two HealthOfService() calls returned different JSON pointers, want the same one")
		}
		fx.catalog.set(11, nil)
		synctest.Wait()
		if read() == first {
			fx.Error("HealthOfService() after a change returned the old JSON pointer, want a new one")
		}
	})
}

func TestReadersShareOneBlockingQuery(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.want(fx.health(), result{name: "10"})
		synctest.Wait()
		fx.catalog.takeCount()
		done := make(chan result)
		for range 100 {
			go func() { done <- fx.health(waitFor(10)) }()
		}
		time.Sleep(time.Minute)
		fx.catalog.set(12, nil)
		for range 100 {
			fx.want(<-done, result{name: "12"})
		}
		synctest.Wait()
		if n := fx.catalog.takeCount(); n != 1 { // the query after the change; the previous one had already started
			fx.Errorf("the source received %d requests, want 1", n)
		}
	})
}

func TestMaxQueryTime(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.health()
		started := time.Now()
		fx.want(fx.health(waitFor(10), func(r *api.CatalogRequest) { r.MaxQueryTime = 16 * time.Second }),
			result{name: "10"})
		if took := time.Since(started); took < 16*time.Second || took > 17*time.Second {
			fx.Errorf("the read waited for %v, want 16s to 17s", took)
		}
	})
}

func TestReadReturnsWhenIndexDecreases(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.health()
		time.AfterFunc(time.Second, func() { fx.catalog.set(3, nil) })
		started := time.Now()
		fx.want(fx.health(waitFor(10)), result{name: "3"})
		if took := time.Since(started); took != time.Second {
			fx.Errorf("the read waited for %v, want 1s", took)
		}
	})
}

func TestAgeWithoutServers(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.health()
		fx.catalog.set(10, fault.New(fault.Unavailable, "no server"))
		synctest.Wait()
		time.Sleep(time.Minute)
		fx.want(fx.health(), result{name: "10", hit: true, age: time.Minute})
		if n := fx.catalog.takeCount(); n < 4 || n > 8 {
			fx.Errorf("the source received %d requests in a minute, want 4 to 8", n)
		}
		fx.catalog.set(10, nil) // no change meanwhile
		time.Sleep(2 * time.Minute)
		fx.want(fx.health(), result{name: "10", hit: true})
		fx.catalog.takeCount()
		time.Sleep(time.Hour)
		if n := fx.catalog.takeCount(); n > 9 {
			fx.Errorf("the source received %d requests in an hour without changes, want at most 9", n)
		}
		fx.catalog.set(11, nil)
		synctest.Wait()
		fx.want(fx.health(), result{name: "11", hit: true})
	})
}

func TestResultInUseFollowsDatacenterThatReturns(t *testing.T) {
	withFixture(t, func(fx fixture) {
		unreachable := fault.New(fault.Internal, "No path to datacenter")
		fx.health()
		fx.catalog.set(10, unreachable)
		for range 10 {
			time.Sleep(time.Minute)
			fx.health()
		}
		fx.catalog.set(11, nil)
		time.Sleep(5 * time.Second)
		fx.want(fx.health(), result{name: "11", hit: true})

		fx.catalog.set(11, unreachable)
		time.Sleep(10 * time.Minute)
		fx.catalog.takeCount()
		time.Sleep(10 * time.Minute)
		if n := fx.catalog.takeCount(); n > 10 {
			fx.Errorf("the source received %d requests in ten minutes without a reader, want at most 10", n)
		}
	})
}

func TestResultsOfLostDatacenterShareTheirAttempts(t *testing.T) {
	withFixture(t, func(fx fixture) {
		const results = 200
		readAll := func() (got []result) {
			for i := range results {
				got = append(got, fx.health(func(r *api.CatalogRequest) { r.Service, r.Datacenter = fmt.Sprint("app", i), "west" }))
			}
			return got
		}
		readAll()
		fx.catalog.set(10, fault.New(fault.Internal, "No path to datacenter"))
		synctest.Wait()
		fx.catalog.takeCount()
		time.Sleep(time.Minute)
		if n := fx.catalog.takeCount(); n < 15 || n > 60 {
			fx.Errorf("%d results sent %d requests in a minute of an outage, want 15 to 60", results, n)
		}

		fx.catalog.set(11, nil)
		time.Sleep(5 * time.Second)
		for _, got := range readAll() {
			fx.want(got, result{name: "11", hit: true})
		}
	})
}

func TestAgeOfBlockingReadWithoutServers(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.health()
		fx.catalog.set(10, fault.New(fault.Unavailable, "no server"))
		synctest.Wait()
		time.Sleep(time.Minute)
		got := fx.health(waitFor(10), func(r *api.CatalogRequest) { r.MaxQueryTime = 16 * time.Second })
		if got.age < 76*time.Second || got.age > 77*time.Second {
			fx.Errorf("age = %v, want 76s to 77s", got.age)
		}
		fx.want(got, result{name: "10", hit: true, age: got.age})
		time.AfterFunc(time.Second, func() { fx.catalog.set(11, nil) })
		fx.want(fx.health(waitFor(10)), result{name: "11"})
	})
}

func TestFailedFetchIsNotStored(t *testing.T) {
	withFixture(t, func(fx fixture) {
		unavailable := fault.New(fault.Unavailable, "no server")
		fx.catalog.set(10, unavailable)
		fx.want(fx.health(), result{err: unavailable})
		if n := fx.cache.Len(); n != 0 {
			fx.Errorf("Len() = %d, want 0", n)
		}
		fx.catalog.set(10, nil)
		fx.want(fx.health(), result{name: "10"})
	})
}

func TestOnlyRejectionsDropResult(t *testing.T) {
	revalidate := func(r *api.CatalogRequest) {
		r.Cache.MustRevalidate = true
		r.Cache.StaleIfError = time.Hour
	}
	for kind := fault.Internal; kind.Valid(); kind++ {
		withFixture(t, func(fx fixture) {
			fx.health()
			fx.services()
			sourceErr := fault.New(kind, "no")
			fx.catalog.set(11, sourceErr)
			synctest.Wait()
			switch kind {
			case fault.NoLeader, fault.NotLeader, fault.Unavailable, fault.Unknown, fault.Busy, fault.Later, fault.Internal:
				fx.want(fx.health(), result{name: "10", hit: true})
				fx.want(fx.services(revalidate), result{name: "10", hit: true})
			default:
				fx.want(fx.health(), result{err: sourceErr})
				fx.want(fx.services(revalidate), result{err: sourceErr})
				fx.want(fx.services(), result{err: sourceErr})
			}
		})
	}
}

func TestUnreadResultsAreRemoved(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.health()
		fx.services()
		time.Sleep(2 * 24 * time.Hour)
		fx.want(fx.health(), result{name: "10", hit: true})
		time.Sleep(2 * 24 * time.Hour)
		if n := fx.cache.Len(); n != 2 {
			fx.Errorf("Len() = %d, want 2", n)
		}
		fx.want(fx.services(), result{name: "10"}) // four days old
		time.Sleep(25 * time.Hour)
		if n := fx.cache.Len(); n != 1 {
			fx.Errorf("Len() = %d, want 1", n)
		}
		fx.want(fx.health(), result{name: "10"})
	})
}

func TestRequestsHaveSeparateResults(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.health()
		for name, modify := range map[string]func(*api.CatalogRequest){
			"another token":        func(r *api.CatalogRequest) { r.Token = "x" },
			"another filter":       func(r *api.CatalogRequest) { r.Filter = "x" },
			"another service":      func(r *api.CatalogRequest) { r.Service = "x" },
			"only passing":         func(r *api.CatalogRequest) { r.Passing = true },
			"near another node":    func(r *api.CatalogRequest) { r.Source.Node = "x" },
			"near another address": func(r *api.CatalogRequest) { r.Source = api.Source{Node: api.NearIP, IP: "10.0.0.1"} },
		} {
			if got := fx.health(modify); got.hit {
				fx.Errorf("%s: got a cache hit, want a miss", name)
			}
		}
		fx.want(fx.health(func(r *api.CatalogRequest) { r.Source.IP = "10.0.0.1" }), result{name: "10", hit: true})
	})
}

func TestReadersGetCopies(t *testing.T) {
	withFixture(t, func(fx fixture) {
		for range 2 {
			resp, err := fx.cache.ServiceNodes(fx.Context(), cachedRequest())
			if err != nil || resp.Items[0].Node != "10" {
				fx.Fatalf("ServiceNodes() = %+v, %v; want node 10", resp, err)
			}
			resp.Items[0].Node = "mine"
			s, err := fx.cache.Services(fx.Context(), cachedRequest())
			if err != nil || len(s.Services) != 1 {
				fx.Fatalf("Services() = %+v, %v; want one service", s, err)
			}
			s.Services["mine"] = nil
		}
	})
}

func TestAgingResult(t *testing.T) {
	type options = api.CacheOptions
	withFixture(t, func(fx fixture) {
		unavailable := fault.New(fault.Unavailable, "no server")
		read := func(o options) result {
			return fx.services(func(r *api.CatalogRequest) { r.Cache = o; r.Cache.Use = true })
		}
		fx.want(read(options{}), result{name: "10"})
		time.Sleep(time.Minute)
		fx.catalog.set(11, nil)
		fx.want(read(options{MaxAge: time.Minute}), result{name: "10", hit: true, age: time.Minute})
		fx.want(read(options{MaxAge: 59 * time.Second}), result{name: "11"})
		fx.want(read(options{MaxAge: time.Second}), result{name: "11", hit: true})
		fx.catalog.set(12, nil)
		fx.want(read(options{MustRevalidate: true}), result{name: "12"})
		fx.catalog.set(13, unavailable)
		time.Sleep(time.Minute)
		fx.want(read(options{MaxAge: time.Second}), result{err: unavailable})
		fx.want(read(options{MaxAge: time.Second, StaleIfError: 59 * time.Second}), result{err: unavailable})
		fx.want(read(options{MaxAge: time.Second, StaleIfError: time.Hour}),
			result{name: "12", hit: true, age: time.Minute})
		fx.want(read(options{}), result{name: "12", hit: true, age: time.Minute})
	})
}

func TestAgingResultIsRenewedForAReaderWithoutALimit(t *testing.T) {
	withFixture(t, func(fx fixture) {
		wantFetches := func(want int) {
			fx.Helper()
			if got := fx.catalog.takeCount(); got != want {
				fx.Errorf("the cache has sent %d requests, want %d", got, want)
			}
		}
		fx.want(fx.services(), result{name: "10"})
		fx.catalog.set(11, nil)
		time.Sleep(5 * time.Second)
		fx.want(fx.services(), result{name: "10", hit: true, age: 5 * time.Second})
		time.Sleep(time.Hour)
		wantFetches(1) // nothing is fetched without a reader
		fx.want(fx.services(), result{name: "11", hit: true})
		wantFetches(1)

		fx.catalog.set(12, nil)
		time.Sleep(time.Minute)
		fx.want(fx.services(waitFor(1)), result{name: "12", hit: true})
		wantFetches(1)

		fx.catalog.set(13, fault.New(fault.Unavailable, "no server"))
		time.Sleep(time.Minute)
		for range 3 {
			fx.want(fx.services(), result{name: "12", hit: true, age: time.Minute})
		}
		wantFetches(1)

		denied := fault.New(fault.Denied, "the token was deleted")
		fx.catalog.set(13, denied)
		time.Sleep(time.Minute)
		fx.want(fx.services(), result{err: denied})
	})
}

func TestSlowRenewalDelaysReadersOnlyBriefly(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.services()
		fx.catalog.set(11, nil)
		fx.catalog.delay = 10 * time.Second
		time.Sleep(time.Minute)
		// The age shows that only the first reader has waited.
		for range 2 {
			fx.want(fx.services(), result{name: "10", hit: true, age: time.Minute + time.Second/2})
		}
		time.Sleep(7 * time.Second)
		fx.want(fx.services(), result{name: "10", hit: true, age: time.Minute + 7*time.Second + time.Second/2})
		time.Sleep(3 * time.Second)
		fx.want(fx.services(), result{name: "11", hit: true, age: time.Second / 2})
		if got := fx.catalog.takeCount(); got != 2 {
			fx.Errorf("the cache has sent %d requests, want the first and one renewal", got)
		}
	})
}

func TestResultIsCachedPerVersionOfPermissions(t *testing.T) {
	type options = api.CacheOptions
	withFixture(t, func(fx fixture) {
		read := func(o options) result {
			return fx.services(func(r *api.CatalogRequest) { r.Cache = o; r.Cache.Use = true })
		}
		fx.want(read(options{Permissions: 1}), result{name: "10"})
		fx.catalog.set(11, nil)
		fx.want(read(options{Permissions: 1}), result{name: "10", hit: true})
		fx.want(read(options{Permissions: 2}), result{name: "11"})
	})
}

func TestBlockingReadOfAgingResult(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.services()
		time.AfterFunc(time.Second, func() { fx.catalog.set(11, nil) })
		fx.want(fx.services(waitFor(10), func(r *api.CatalogRequest) { r.MaxQueryTime = time.Minute }),
			result{name: "11"})
		fx.want(fx.services(), result{name: "11", hit: true})
	})
}

func TestReadWithoutCache(t *testing.T) {
	withFixture(t, func(fx fixture) {
		for range 2 {
			resp, err := fx.cache.HealthOfService(fx.Context(), api.CatalogRequest{})
			b, err2 := fx.cache.ServiceNodes(fx.Context(), api.CatalogRequest{})
			c, err3 := fx.cache.Services(fx.Context(), api.CatalogRequest{})
			if err := errors.Join(err, err2, err3); err != nil || resp.Cache.Used || b.Cache.Used || c.Cache.Used {
				fx.Errorf("reads = %v %v %v, %v; want none to use the cache", resp, b, c, err)
			}
		}
		if n := fx.catalog.takeCount(); n != 6 || fx.cache.Len() != 0 {
			fx.Errorf("the source received %d requests and Len() = %d, want 6 and 0", n, fx.cache.Len())
		}
	})
}

func TestCloseEndsReads(t *testing.T) {
	withFixture(t, func(fx fixture) {
		fx.health()
		done := make(chan result)
		go func() { done <- fx.health(waitFor(10)) }()
		synctest.Wait()
		fx.cache.Close()
		fx.want(<-done, result{name: "10"})
		if resp, err := fx.cache.HealthOfService(fx.Context(), cachedRequest()); err != nil ||
			resp.Items[0].Node.Node != "10" || fx.cache.Len() != 0 {
			fx.Errorf("HealthOfService() after Close = %+v, %v; want node 10, not stored", resp, err)
		}
	})
}
