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
	lastRead time.Time
	size     int
}

// readAging returns the cached result if it satisfies the request's cache options and index, and otherwise
// fetches a new one. If no server can serve the request, it falls back to a cached result that was no older
// than StaleIfError when the call began.
func readAging[Response any](ctx context.Context, c *Cache, kind string, r api.CatalogRequest,
	f fetchFunc[Response]) (Response, api.QueryMeta, error) {
	id := key(kind, r)
	started := time.Now()
	cached, found := c.lookup(id, started)
	age := started.Sub(cached.fetched)
	opts := r.Cache
	if found && !opts.MustRevalidate && (opts.MaxAge == 0 || age <= opts.MaxAge) &&
		cached.meta.Index > r.MinQueryIndex {
		return cached.response.(Response), asHit(cached.meta, age), nil
	}
	resp, meta, err := fetchOnce(ctx, c, r, f)
	switch {
	case err == nil:
	case isRejection(err):
		c.remove(id)
		return resp, meta, err
	case found && age <= opts.StaleIfError:
		return cached.response.(Response), asHit(cached.meta, age), nil
	default:
		return resp, meta, err
	}
	c.store(id, agingResult{response: resp, meta: meta, fetched: time.Now(), lastRead: started})
	meta.Cache.Used = true
	return resp, meta, nil
}

// asHit returns m marked as a cache hit of the given age.
func asHit(m api.QueryMeta, age time.Duration) api.QueryMeta {
	m.Cache = api.CacheMeta{Used: true, Hit: true, Age: age}
	return m
}

// lookup returns a cached result, and records that it was read.
func (c *Cache) lookup(id string, now time.Time) (agingResult, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.aging[id]
	if e == nil || now.Sub(e.lastRead) > idleTTL {
		return agingResult{}, false
	}
	e.lastRead = now
	return *e, true
}

// store stores a result, unless a newer one is stored, and evicts the aging results that have not been read
// for idleTTL.
func (c *Cache) store(id string, e agingResult) {
	e.size = entrySize(id, e.response)
	c.mu.Lock()
	defer c.mu.Unlock()
	for otherID, o := range c.aging {
		if e.lastRead.Sub(o.lastRead) > idleTTL {
			c.drop(otherID)
			c.evicted.Inc()
		}
	}
	if current := c.aging[id]; current == nil || !current.fetched.After(e.fetched) {
		c.drop(id)
		c.aging[id] = &e
		c.bytes += e.size
		c.evict()
	}
}

// remove deletes an aging result.
func (c *Cache) remove(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drop(id)
}
