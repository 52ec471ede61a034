package workload

import (
	"context"
	"log/slog"
	"time"

	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/scenarios/internal/invariant"
	"tribune/sim"
)

const (
	watchWait  = 4 * time.Second         // wait time of the blocking queries of key and prefix watchers
	watchSlack = 1500 * time.Millisecond // time within which watchers must see an acknowledged write
)

// watchers are the clients that watch the same kind of state with blocking queries.
type watchers interface {
	start()
	clients() []*client
	// settled reports whether all clients have seen the last state.
	settled() (ok bool, reason string)
	stop()
}

// watch returns the program of a watcher. setUp creates the watcher from its client, and returns the function for one
// query.
func (s *shared) watch(name string, wait time.Duration,
	setUp func(*client) (iterate func(context.Context) error)) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		c, err := s.newClient(0, name, h.Network(), s.clientTimeout(wait))
		if err != nil {
			return err
		}
		c.wait = wait
		iterate := setUp(c)
		for ctx.Err() == nil {
			if err := iterate(ctx); err != nil {
				sleep(ctx, retryDelay)
			}
		}
		return nil
	}
}

// clientTimeout returns the time for which a client waits for the response to a blocking query.
func (s *shared) clientTimeout(wait time.Duration) time.Duration {
	return s.Plan.Scenario.Latest(wait) + s.Timeout()
}

// checkWakeUp reports a write that should have woken a query that began at start and found no change: the write was
// called later, certainly changed a watched key, and was acknowledged long enough before the query could end. (The
// query may seem to end later if its response was delayed.) classify reports whether a key is watched, and whether
// the response contains it. Queries during which a server was paused are exempt.
func (c *client) checkWakeUp(start time.Duration, keyPattern string, classify func(key string) (watched, exists bool)) {
	now := c.World.Now()
	end := min(start+c.Plan.Scenario.Earliest(c.wait), now) - watchSlack
	for i := len(c.history) - 1; i >= 0 && c.history[i].Return > start; i-- {
		o := c.history[i]
		watched, exists := classify(o.Key)
		if !watched || o.Outcome != linearizability.OK || o.Call <= start || o.Return >= end || !changes(o, exists) {
			continue
		}
		// A paused leader may have queries that end while it is paused. When it resumes, it responds to them
		// with its old state before it notices that another server leads.
		if !c.Injected("pause", start, c.Plan.ServerNames()...) {
			invariant.WakeUp.Violate(c.World,
				"%s waited from %v to %v for %s, although a %s of %s completed at %v", c.name,
				start, now, keyPattern, o.Kind, o.Key, o.Return)
		}
		return
	}
}

// changes reports whether a successful write certainly changed its key. exists is whether the unchanged response
// contains the key.
func changes(o linearizability.Op, exists bool) bool {
	switch o.Kind {
	case linearizability.Put:
		return true
	case linearizability.CAS:
		return o.Done
	case linearizability.Delete:
		return exists
	case linearizability.DeleteCAS:
		return exists && o.Done
	}
	return false
}
