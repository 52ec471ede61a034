package workload

import (
	"context"
	"log/slog"
	"time"

	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
	"tribune/sim"
	"tribune/sim/nemesis"
)

const (
	watchWait  = 4 * time.Second         // wait time of the blocking queries of key and prefix watchers
	watchSlack = 1500 * time.Millisecond // time within which watchers must see an acknowledged write
)

// watcher is a client that sends blocking queries.
type watcher struct {
	*base.Client
	wait         time.Duration           // wait time of its queries
	lastResponse time.Duration           // when a query last returned without an error
	watches      map[string]*meter.Watch // by key, for watch_delay
}

// watchers are the clients that watch the same kind of state with blocking queries.
type watchers interface {
	start()
	clients() []*watcher
	// settled reports whether all clients have seen the last state.
	settled() (ok bool, reason string)
	stop()
}

// watchProgram returns the program of a watcher. setUp returns the function for one query.
func watchProgram(s *base.Env, name string, wait time.Duration,
	setUp func(*watcher) (iterate func(context.Context) error)) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		c, err := s.NewClient(0, name, h.Network(), s.QueryTimeout(wait))
		if err != nil {
			return err
		}
		iterate := setUp(&watcher{Client: c, wait: wait})
		for ctx.Err() == nil {
			if err := iterate(ctx); err != nil {
				base.Sleep(ctx, base.RetryDelay)
			}
		}
		return nil
	}
}

// follow chooses the keys whose watch_delay is measured.
func (c *watcher) follow(keys ...string) {
	c.watches = map[string]*meter.Watch{}
	for _, key := range keys {
		c.watches[key] = &meter.Watch{Client: c.Name}
	}
}

// see records the values in a response, by key. The other keys that the watcher follows do not exist.
func (c *watcher) see(values map[string]string) {
	for key, watch := range c.watches {
		watch.See(c.World.Now(), values[key])
	}
}

// checkWakeUp reports a write that should have woken a query that began at start and found no change: the write was
// called later, certainly changed a watched key, and was acknowledged long enough before the query could end. (The
// query may seem to end later if its response was delayed.) classify reports whether a key is watched, and whether
// the response contains it. Queries during which a server was paused are exempt.
func (c *watcher) checkWakeUp(start time.Duration, keyPattern string, classify func(key string) (watched, exists bool)) {
	now := c.World.Now()
	end := min(start+c.Plan.Scenario.Earliest(c.wait), now) - watchSlack
	for i := len(c.History) - 1; i >= 0 && c.History[i].Return > start; i-- {
		o := c.History[i]
		watched, exists := classify(o.Key)
		if !watched || o.Outcome != linearizability.OK || o.Call <= start || o.Return >= end || !changes(o, exists) {
			continue
		}
		// A paused leader may have queries that end while it is paused. When it resumes, it responds to them
		// with its old state before it notices that another server leads.
		if !c.Cluster.Affected(nemesis.PausesProcess, start, c.Plan.ServerNames()...) {
			invariant.WakeUp.Violate(c.World,
				"%s waited from %v to %v for %s, although a %s of %s completed at %v", c.Name,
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
