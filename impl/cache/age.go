package cache

import (
	"context"
	"time"

	"tribune/impl/api"
)

// agingResult is a result that is fetched again only when a reader wants a newer one.
type agingResult struct {
	response any
	meta     api.QueryMeta
	fetched  time.Time
	used     time.Time
}

// readAging returns the cached result if it satisfies the request's cache options and index, and otherwise
// fetches a new one. If the servers are unreachable, it falls back to a result no older than StaleIfError.
func readAging[Response any](ctx context.Context, c *Cache, kind string, r api.CatalogRequest,
	f fetch[Response]) (Response, api.QueryMeta, error) {
	id := key(kind, r)
	started := time.Now()
	cached, found := c.lookup(id, started)
	age := started.Sub(cached.fetched)
	opts := r.Cache
	if found && !opts.MustRevalidate && (opts.MaxAge == 0 || age <= opts.MaxAge) &&
		cached.meta.Index > r.MinQueryIndex {
		return cached.response.(Response), hit(cached.meta, age), nil
	}
	resp, meta, err := fetchOnce(ctx, c, r, f)
	switch {
	case err == nil:
	case !isUnreachable(err):
		c.forget(id)
		return resp, meta, err
	case found && age <= opts.StaleIfError:
		return cached.response.(Response), hit(cached.meta, age), nil
	default:
		return resp, meta, err
	}
	c.store(id, agingResult{response: resp, meta: meta, fetched: time.Now(), used: started})
	meta.Cache.Used = true
	return resp, meta, nil
}

// hit marks a response from the cache.
func hit(m api.QueryMeta, age time.Duration) api.QueryMeta {
	m.Cache = api.CacheMeta{Used: true, Hit: true, Age: age}
	return m
}

// lookup returns a cached result, and records that it was read.
func (c *Cache) lookup(id string, now time.Time) (agingResult, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.aging[id]
	if e == nil || now.Sub(e.used) > idleTTL {
		return agingResult{}, false
	}
	e.used = now
	return *e, true
}

// store stores a result, unless a newer one is stored, and evicts results that have not been read for idleTTL.
func (c *Cache) store(id string, e agingResult) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for other, o := range c.aging {
		if e.used.Sub(o.used) > idleTTL {
			delete(c.aging, other)
			c.evicted.Inc()
		}
	}
	if current := c.aging[id]; current == nil || !current.fetched.After(e.fetched) {
		c.aging[id] = &e
	}
}

// forget removes a result whose request a server now rejects.
func (c *Cache) forget(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.aging, id)
}
