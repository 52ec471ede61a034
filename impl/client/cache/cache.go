// Package cache serves catalog reads on the agent, without a request to a server each time (Consul
// API: Agent Caching).
//
// There are two kinds of results:
//
//   - Refreshed results: after the first read, the agent keeps the result current with one
//     blocking query that all its readers share, and serves later reads from
//     memory. The age is 0 while servers respond, else the time since a fetch first failed.
//     Readers may wait for a change as on a server. See refresh.go.
//   - Aging results (Consul's simple caching): the agent stores a result, and fetches it again
//     for a reader that wants a newer one, by default after a few seconds. See age.go.
//
// Results are stored per request, with its token, and expire after three days without a reader, or earlier if the
// cache is full (evict.go).
// All fetches are stale reads: the stored result may be old anyway, and this takes load off the leader.
package cache

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/metrics"
	"tribune/impl/base/sizes"
)

// idleTTL is the time for which unread results are kept.
const idleTTL = 3 * 24 * time.Hour

// Source provides the results that the cache stores.
type Source interface {
	HealthOfService(context.Context, api.CatalogRequest) (api.List[api.CheckServiceNode], error)
	ServiceNodes(context.Context, api.CatalogRequest) (api.List[api.CatalogService], error)
	Services(context.Context, api.CatalogRequest) (api.ServicesResponse, error)
}

// Cache stores results. Requests that do not set api.CacheOptions.Use go to the source.
type Cache struct {
	source     Source
	queryTimes api.QueryTimes
	maxBytes   int
	success    metrics.Counter
	failure    metrics.Counter
	evicted    metrics.Counter

	mu          sync.Mutex
	refreshed   map[string]*refreshedResult
	aging       map[string]*agingResult
	bytes       int // sum of the results' sizes
	closed      bool
	lastFailure map[string]time.Time // by datacenter; see awaitRemoteRetry

	ctx  context.Context // canceled when the cache closes
	stop context.CancelFunc
	wg   sync.WaitGroup
}

var _ Source = (*Cache)(nil)

// New returns an empty cache; the caller must close it. t limits the wait of blocking reads of refreshed results.
func New(s Source, t api.QueryTimes, r *metrics.Registry) *Cache { return NewSized(s, t, r, 0) }

// NewSized is like New, for a cache that evicts results beyond maxBytes. Zero selects the default.
func NewSized(s Source, t api.QueryTimes, r *metrics.Registry, maxBytes int) *Cache {
	c := &Cache{
		maxBytes: cmp.Or(maxBytes, sizes.Default().Cache),
		source:   s, queryTimes: t, refreshed: map[string]*refreshedResult{}, aging: map[string]*agingResult{},
		lastFailure: map[string]time.Time{},
		success:     r.Counter("cache.fetch_success", "results that the agent's cache fetched", nil),
		failure:     r.Counter("cache.fetch_error", "fetches by the agent's cache that failed", nil),
		evicted:     r.Counter("cache.evict_expired", "unused results evicted from the agent's cache", nil),
	}
	r.Gauge("cache.entries_count", "results in the agent's cache", nil, func() float64 { return float64(c.Len()) })
	c.ctx, c.stop = context.WithCancel(context.Background())
	return c
}

// Len returns the number of stored results.
func (c *Cache) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.refreshed) + len(c.aging)
}

// Close cancels the background fetches and waits for them. Later reads of refreshed results go to the source.
func (c *Cache) Close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.stop()
	c.wg.Wait()
}

// HealthOfService implements Source with a refreshed result.
func (c *Cache) HealthOfService(ctx context.Context, r api.CatalogRequest) (api.List[api.CheckServiceNode], error) {
	if !r.Cache.Use {
		return c.source.HealthOfService(ctx, r)
	}
	return cloneList(readRefreshed(ctx, c, "health", r,
		func(ctx context.Context, r api.CatalogRequest) (api.List[api.CheckServiceNode], *api.QueryMeta, error) {
			resp, err := c.source.HealthOfService(ctx, r)
			for i := range resp.Items {
				if resp.Items[i].JSON == nil {
					resp.Items[i].JSON = new(atomic.Pointer[[]byte]) // caches the encoding for all readers
				}
			}
			return resp, &resp.QueryMeta, err
		}))
}

// ServiceNodes implements Source with a refreshed result.
func (c *Cache) ServiceNodes(ctx context.Context, r api.CatalogRequest) (api.List[api.CatalogService], error) {
	if !r.Cache.Use {
		return c.source.ServiceNodes(ctx, r)
	}
	return cloneList(readRefreshed(ctx, c, "instances", r,
		func(ctx context.Context, r api.CatalogRequest) (api.List[api.CatalogService], *api.QueryMeta, error) {
			resp, err := c.source.ServiceNodes(ctx, r)
			return resp, &resp.QueryMeta, err
		}))
}

// cloneList makes a shallow copy of the items for a reader.
func cloneList[Item any](resp api.List[Item], meta api.QueryMeta, err error) (api.List[Item], error) {
	return api.List[Item]{Items: slices.Clone(resp.Items), QueryMeta: meta}, err
}

// Services implements Source with an aging result.
func (c *Cache) Services(ctx context.Context, r api.CatalogRequest) (api.ServicesResponse, error) {
	if !r.Cache.Use {
		return c.source.Services(ctx, r)
	}
	resp, meta, err := readAging(ctx, c, "services", r,
		func(ctx context.Context, r api.CatalogRequest) (api.ServicesResponse, *api.QueryMeta, error) {
			resp, err := c.source.Services(ctx, r)
			return resp, &resp.QueryMeta, err
		})
	return api.ServicesResponse{Services: maps.Clone(resp.Services), QueryMeta: meta}, err
}

// fetchFunc queries the source. It returns the response, and a pointer to the response's metadata.
type fetchFunc[Response any] func(context.Context, api.CatalogRequest) (Response, *api.QueryMeta, error)

// fetchOnce fetches a result with a stale read, and updates the metrics.
func fetchOnce[Response any](ctx context.Context, c *Cache, r api.CatalogRequest,
	f fetchFunc[Response]) (Response, api.QueryMeta, error) {
	o := r.QueryOptions
	r.QueryOptions = api.QueryOptions{
		Datacenter: o.Datacenter, Token: o.Token, Filter: o.Filter, AllowStale: true, MinQueryIndex: o.MinQueryIndex,
		MaxQueryTime: o.MaxQueryTime,
	}
	resp, meta, err := f(ctx, r)
	if err != nil {
		c.failure.Inc()
	} else {
		c.success.Inc()
	}
	return resp, *meta, err
}

// key returns the cache key of a request, which omits the fields that do not affect the result.
func key(kind string, r api.CatalogRequest) string {
	r.QueryOptions = api.QueryOptions{
		Datacenter: r.Datacenter, Token: r.Token, Filter: r.Filter,
		Cache: api.CacheOptions{Permissions: r.Cache.Permissions},
	}
	if r.Source.Node != api.NearIP {
		r.Source.IP = "" // it does not affect the result
	}
	b, err := json.Marshal(r) // map keys are sorted
	if err != nil {
		panic(fmt.Sprintf("cache: encode a request: %v", err))
	}
	return kind + string(b)
}
