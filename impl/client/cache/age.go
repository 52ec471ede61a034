package cache

import (
	"context"
	"time"

	"tribune/impl/api"
)

const (
	// renewalInterval is the age from which a reader without a limit of its own has a result fetched again. It is also the least
	// time between two such fetches, even if they fail.
	renewalInterval = 5 * time.Second
	// renewalWait is how long after the start of that fetch readers wait for it. They then get the old result.
	renewalWait = 500 * time.Millisecond
)

// agingResult is a result that is fetched again only when a reader wants a newer one.
type agingResult struct {
	response any
	meta     api.QueryMeta
	fetched  time.Time
	lastRead time.Time
	size     int

	renewalBegan time.Time     // of the last fetch by renew
	renewing     chan struct{} // closed when that fetch ends; nil unless it is under way
}

// readAging returns the cached result if it satisfies the request's cache options and index, and otherwise
// fetches a new one. If no server can serve the request, it falls back to a cached result that was no older
// than StaleIfError when the call began.
func readAging[Response any](ctx context.Context, c *Cache, kind string, r api.CatalogRequest,
	f fetchFunc[Response]) (Response, api.QueryMeta, error) {
	id := key(kind, r)
	opts := r.Cache
	if opts.MaxAge == 0 && !opts.MustRevalidate {
		renew(ctx, c, id, r, f) // after a rejection there is no result, and the fetch below returns the error
	}
	started := time.Now()
	cached, found := c.lookup(id, started)
	age := started.Sub(cached.fetched)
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

// renew fetches a stored result again if that is due, and waits briefly for it. The fetch outlasts its reader, so that a slow
// one serves the next. A blocking query would be more current, but one would stay behind for each token and filter.
func renew[Response any](ctx context.Context, c *Cache, id string, r api.CatalogRequest, f fetchFunc[Response]) {
	c.mu.Lock()
	e := c.unexpired(id)
	if e == nil || e.meta.Index <= r.MinQueryIndex || c.closed { // in the first two cases, the reader fetches it anyway
		c.mu.Unlock()
		return
	}
	if e.isDue() {
		e.renewalBegan = time.Now()
		e.renewing = make(chan struct{})
		c.wg.Go(func() { fetchAgain(c, id, e, r, f) })
	}
	renewing := e.renewing
	deadline := e.renewalBegan.Add(renewalWait)
	c.mu.Unlock()
	if renewing == nil {
		return
	}
	select {
	case <-renewing:
	case <-time.After(time.Until(deadline)):
	case <-ctx.Done():
	}
}

// isDue reports whether renew should begin a fetch. The caller holds the mutex.
func (e *agingResult) isDue() bool {
	return e.renewing == nil && time.Since(e.fetched) > renewalInterval && time.Since(e.renewalBegan) > renewalInterval
}

// fetchAgain replaces the result e, or removes it after a rejection, and then wakes the readers that wait for that.
func fetchAgain[Response any](c *Cache, id string, e *agingResult, r api.CatalogRequest, f fetchFunc[Response]) {
	r.MinQueryIndex = 0
	resp, meta, err := fetchOnce(c.ctx, c, r, f)
	switch {
	case err == nil:
		now := time.Now()
		c.store(id, agingResult{response: resp, meta: meta, fetched: now, lastRead: now})
	case isRejection(err):
		c.remove(id)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	close(e.renewing)
	e.renewing = nil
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
	e := c.unexpired(id)
	if e == nil {
		return agingResult{}, false
	}
	e.lastRead = now
	return *e, true
}

// unexpired returns a cached result, or nil if there is none that was read within idleTTL. The caller holds the mutex.
func (c *Cache) unexpired(id string) *agingResult {
	if e := c.aging[id]; e != nil && time.Since(e.lastRead) <= idleTTL {
		return e
	}
	return nil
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
