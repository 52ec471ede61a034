package cache

import (
	"context"
	"math/rand/v2"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// The backoff after a failed fetch doubles from minBackoff to maxBackoff. A jitter of up to the same length is added.
const (
	minBackoff = time.Second
	maxBackoff = time.Minute
	// remoteBackoff is the limit instead while another datacenter is unreachable and the result is in use. The local servers
	// work then, so the readers should soon see the changes when that datacenter is back.
	remoteBackoff = 2 * time.Second
)

// refreshedResult is a result that a blocking query keeps up to date. It is guarded by the cache's mutex.
type refreshedResult struct {
	response         any // nil until the first response, and after a server rejects a fetch
	meta             api.QueryMeta
	unreachableSince time.Time     // when fetches began to fail; zero after a successful one
	stopErr          error         // the error that ended refreshing, if any
	changed          chan struct{} // closed at the first response, at a new index, and when refreshing ends
	lastRead         time.Time
	readers          int // calls of await
	size             int
	stop             context.CancelFunc // ends refreshing
}

func (e *refreshedResult) wake() {
	close(e.changed)
	e.changed = make(chan struct{})
}

// readRefreshed reads a refreshed result; the first read starts the background refresh.
func readRefreshed[Response any](ctx context.Context, c *Cache, kind string, r api.CatalogRequest,
	f fetchFunc[Response]) (Response, api.QueryMeta, error) {
	id := key(kind, r)
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		resp, meta, err := f(ctx, r)
		return resp, *meta, err
	}
	e := c.refreshed[id]
	if e == nil {
		refreshCtx, stop := context.WithCancel(c.ctx)
		e = &refreshedResult{changed: make(chan struct{}), stop: stop}
		c.refreshed[id] = e
		c.wg.Go(func() { refresh(refreshCtx, c, id, e, r, f) })
	}
	e.lastRead = time.Now()
	e.readers++
	response, meta, err := c.await(ctx, e, r.QueryOptions)
	e.readers--
	c.mu.Unlock()
	resp, _ := response.(Response)
	return resp, meta, err
}

// await returns a result once there is one. Like a server, it serves a read with MinQueryIndex
// when the result's index is greater, when the wait expires, or when the index has decreased. The
// caller holds the mutex, so that no change is missed; await releases it while it waits.
func (c *Cache) await(ctx context.Context, e *refreshedResult, o api.QueryOptions) (any, api.QueryMeta, error) {
	wait := c.queryTimes.Wait(o.MaxQueryTime)
	timeoutCtx, cancel := context.WithTimeout(ctx, wait+rand.N(wait/16+1))
	defer cancel()
	isHit := e.response != nil
	startIndex := e.meta.Index
	for e.stopErr == nil && (e.response == nil || e.meta.Index <= o.MinQueryIndex && e.meta.Index >= startIndex) {
		waitCtx := timeoutCtx
		if e.response == nil {
			waitCtx = ctx // the wait does not limit the first fetch
		}
		if waitCtx.Err() != nil {
			break
		}
		isHit = false
		changed := e.changed
		c.mu.Unlock()
		select {
		case <-changed:
		case <-waitCtx.Done():
		}
		c.mu.Lock()
	}
	switch {
	case e.response == nil && e.stopErr != nil:
		return nil, e.meta, e.stopErr
	case e.response == nil:
		return nil, e.meta, ctx.Err()
	case !e.unreachableSince.IsZero():
		return e.response, asHit(e.meta, time.Since(e.unreachableSince)), nil // a hit even if the reader waited
	case isHit:
		return e.response, asHit(e.meta, 0), nil
	}
	meta := e.meta
	meta.Cache.Used = true
	return e.response, meta, nil
}

// isRejection reports whether an error is a server's verdict on a request that has succeeded before, such as a denial. That
// may be permanent, and must reach the reader. Any other error is an outage, in which a stored result may replace the
// response. Outages have no kinds of their own: an unreachable or unknown datacenter is fault.Internal, as in Consul.
func isRejection(err error) bool {
	switch fault.Of(err) {
	case fault.Denied, fault.Invalid, fault.NotFound, fault.TooLarge:
		return true
	}
	return false
}

// refresh keeps a result current until ctx ends, the result goes unread for idleTTL, the first fetch
// fails, or a server rejects a later one. A retry after a failure is not a blocking query, so that the cache notices
// at once when the servers are back.
func refresh[Response any](ctx context.Context, c *Cache, id string, e *refreshedResult, r api.CatalogRequest,
	f fetchFunc[Response]) {
	r.MinQueryIndex = 0
	r.MaxQueryTime = api.MaxWait
	backoff := minBackoff
	for {
		resp, meta, err := fetchOnce(ctx, c, r, f)
		if err == nil {
			r.MinQueryIndex = meta.Index
			backoff = minBackoff
		}
		if !c.recordFetch(id, e, resp, meta, err) {
			return
		}
		if err == nil {
			continue
		}
		r.MinQueryIndex = 0
		if fault.Of(err) == fault.Internal && c.isInUse(e) { // see isRejection for that kind
			backoff = min(backoff, remoteBackoff)
			c.awaitRemoteRetry(ctx, r.Datacenter, backoff)
		} else {
			pause(ctx, backoff)
		}
		backoff = min(2*backoff, maxBackoff)
	}
}

// pause waits for a backoff and its jitter, and reports whether ctx has lasted that long.
func pause(ctx context.Context, backoff time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(backoff + rand.N(backoff)):
		return true
	}
}

// awaitRemoteRetry records that a datacenter is unreachable, and waits until a result may try it again. The result skips its
// turn if another has just failed there. Otherwise the requests would grow with the number of results, and use up the
// agent's limits.rpc_rate.
func (c *Cache) awaitRemoteRetry(ctx context.Context, datacenter string, backoff time.Duration) {
	c.mu.Lock()
	c.lastFailure[datacenter] = time.Now()
	c.mu.Unlock()
	for pause(ctx, backoff) {
		if !c.hasJustFailed(datacenter) {
			return
		}
	}
}

func (c *Cache) hasJustFailed(datacenter string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.lastFailure[datacenter]) < minBackoff
}

// isInUse reports whether a reader waits for a result, or has read it recently.
func (c *Cache) isInUse(e *refreshedResult) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return e.readers > 0 || time.Since(e.lastRead) < 2*maxBackoff
}

// recordFetch stores the outcome of a fetch and reports whether another one should follow.
func (c *Cache) recordFetch(id string, e *refreshedResult, resp any, meta api.QueryMeta, err error) bool {
	size := entrySize(id, resp)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.refreshed[id] != e: // evicted
		return false
	case c.ctx.Err() != nil:
		e.stopErr = c.ctx.Err()
	case err != nil && (e.response == nil || isRejection(err)):
		e.response, e.stopErr = nil, err
	case err != nil:
		if e.unreachableSince.IsZero() {
			e.unreachableSince = time.Now()
		}
	default:
		changed := e.response == nil || meta.Index != e.meta.Index
		e.response, e.meta, e.unreachableSince = resp, meta, time.Time{}
		c.bytes += size - e.size
		e.size = size
		if changed {
			e.wake()
		}
	}
	if e.stopErr == nil && time.Since(e.lastRead) <= idleTTL {
		c.evict()
		return true
	}
	if e.stopErr == nil {
		c.evicted.Inc()
	}
	c.drop(id)
	e.wake()
	return false
}
