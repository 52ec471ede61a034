// Package coalesce lets equal blocking queries share one execution. The watchers of a service all return at its change
// and come back with the same index, so one of them can wait at the next server, or on the store, for all.
//
// Queries are equal if their requests are, including token, consistency mode, index and wait time.
//
// A query must not get a result that was read before it arrived, since it could miss an acknowledged write or a
// revocation. The server reports how long it had held the request when it read the result (api.QueryMeta.Held), so the
// result is good for the queries that joined within that time of the request's start. The others read again. This
// compares durations on two clocks, as a leader's lease does; consistent reads rely on no clock, and share nothing.
package coalesce

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/memory"
	"tribune/impl/base/pack"
	"tribune/impl/request"
)

const (
	// joinWindow is how long after its start a flight can be joined. It keeps the deadlines of a flight's queries close
	// together, and new queries away from a server that has stopped responding.
	joinWindow = time.Second
	// maxClockRatio is how many times faster than this agent's clock a server's may run.
	maxClockRatio = 2
)

// A Group coalesces queries that would be executed in the same way.
type Group struct {
	datacenter string
	times      api.QueryTimes
	codec      *pack.Codec
	waiting    atomic.Int64

	mu      sync.Mutex
	flights map[string]*flight // the latest for each key
}

// A flight is one execution of a query, on the goroutine and with the context of that query.
type flight struct {
	key     string
	started time.Time
	done    chan struct{} // nil until a second query joins; guarded by Group.mu

	// These are set once done is closed.
	response  response
	charged   *memory.Result // what the response was charged to a memory budget
	err       error
	abandoned bool // its context ended
	timedOut  bool // the wait ended without a change
}

// NewGroup returns a group for an agent with the given datacenter and wait times.
func NewGroup(datacenter string, times api.QueryTimes) *Group {
	return &Group{datacenter: datacenter, times: times, codec: newKeyCodec(), flights: map[string]*flight{}}
}

// Waiting returns the number of queries that wait for another one.
func (g *Group) Waiting() int64 { return g.waiting.Load() }

// Do fills in c.Response, by calling execute or from an equal query. It may shorten the wait time of c. The top-level
// slice or map of the response belongs to the caller, who must not change what its elements refer to.
func (g *Group) Do(ctx context.Context, c *request.Call, execute func() error) error {
	if !g.shareable(c) {
		return execute()
	}
	arrived := time.Now()
	deadline := arrived.Add(g.times.Wait(c.Query.MaxQueryTime))
	for {
		key, err := g.key(c)
		if err != nil {
			return err
		}
		f, first := g.join(key)
		if first {
			return g.run(ctx, f, c, execute)
		}
		if !g.await(ctx, f) {
			return execute() // which decides what a canceled query returns
		}
		late := maxClockRatio * max(arrived.Sub(f.started), 0)
		switch {
		case f.abandoned, f.timedOut && time.Now().Before(deadline):
			// Wait for the rest of the time.
		case f.err != nil:
			if late == 0 || isOutage(f.err) {
				return f.err
			}
		case late > f.response.AsQueryMeta().Held:
			// Read again without waiting: what woke the flight, such as new permissions, may have left the index as it was.
			deadline = arrived
		default:
			own := c.Response.(response)
			copyResponse(own, f.response)
			own.AsQueryMeta().Held -= late // for a group on the agent that sent c
			return memory.Share(ctx, f.charged)
		}
		c.Query.WaitUntil(deadline)
	}
}

// isOutage reports whether err says that no server could respond. Other errors may depend on an outdated state.
func isOutage(err error) bool {
	kind := fault.Of(err)
	return kind == fault.NoLeader || kind == fault.NotLeader || kind == fault.Unavailable || kind == fault.Unknown
}

// join returns a flight for key, and reports whether it is a new one, which the caller must run.
func (g *Group) join(key string) (f *flight, first bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f = g.flights[key]; f == nil || time.Since(f.started) > joinWindow {
		f = &flight{key: key, started: time.Now()}
		g.flights[key] = f
		return f, true
	}
	if f.done == nil {
		f.done = make(chan struct{})
	}
	return f, false
}

// await waits for f, and reports whether it ended before ctx.
func (g *Group) await(ctx context.Context, f *flight) bool {
	g.waiting.Add(1)
	defer g.waiting.Add(-1)
	select {
	case <-f.done:
		return true
	case <-ctx.Done():
		return false
	}
}

// run executes c, and passes the outcome to the queries that have joined f.
func (g *Group) run(ctx context.Context, f *flight, c *request.Call, execute func() error) error {
	wait := g.times.Wait(c.Query.MaxQueryTime)
	f.abandoned = true // if execute panics, which net/http survives
	defer g.finish(ctx, f, c, wait)
	f.err = execute()
	// gRPC can report a deadline before the context does.
	deadline, limited := ctx.Deadline()
	f.abandoned = ctx.Err() != nil || limited && !time.Now().Before(deadline)
	return f.err
}

func (g *Group) finish(ctx context.Context, f *flight, c *request.Call, wait time.Duration) {
	g.mu.Lock()
	if g.flights[f.key] == f {
		delete(g.flights, f.key)
	}
	done := f.done
	g.mu.Unlock()
	if done == nil {
		return
	}
	if f.err == nil {
		f.response = share(c.Response.(response))
		f.charged = memory.Charged(ctx)
		f.timedOut = f.response.AsQueryMeta().Index <= c.Query.MinQueryIndex && time.Since(f.started) >= wait
	}
	close(done)
}
