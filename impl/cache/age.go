package cache

import (
	"context"
	"time"

	"tribune/impl/api"
)

// agingResult is a result of the kind that ages.
type agingResult struct {
	response any
	meta     api.QueryMeta
	fetched  time.Time
	used     time.Time
}

// age reads a result of the kind that ages.
func age[Response any](ctx context.Context, c *Cache, kind string, r api.CatalogRequest,
	f fetch[Response]) (Response, api.QueryMeta, error) {
	id := key(kind, r)
	started := time.Now()
	known, found := c.known(id, started)
	old := started.Sub(known.fetched)
	wanted := r.Cache
	if found && !wanted.MustRevalidate && (wanted.MaxAge == 0 || old <= wanted.MaxAge) &&
		known.meta.Index > r.MinQueryIndex {
		return known.response.(Response), hit(known.meta, old), nil
	}
	resp, meta, err := once(ctx, c, r, f)
	switch {
	case err == nil:
	case !isUnreachable(err):
		c.forget(id)
		return resp, meta, err
	case found && old <= wanted.StaleIfError:
		return known.response.(Response), hit(known.meta, old), nil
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

// known returns a cached result, and records that it was read.
func (c *Cache) known(id string, now time.Time) (agingResult, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.aging[id]
	if e == nil || now.Sub(e.used) > keep {
		return agingResult{}, false
	}
	e.used = now
	return *e, true
}

// store stores a result, unless a newer one is known, and removes unread ones.
func (c *Cache) store(id string, e agingResult) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for other, o := range c.aging {
		if e.used.Sub(o.used) > keep {
			delete(c.aging, other)
			c.evicted.Inc()
		}
	}
	if now := c.aging[id]; now == nil || !now.fetched.After(e.fetched) {
		c.aging[id] = &e
	}
}

// forget removes a result that a server now refuses.
func (c *Cache) forget(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.aging, id)
}
