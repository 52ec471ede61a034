package workload

import (
	"maps"
	"slices"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/cluster"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
	"tribune/sim"
)

// endSlack is the time by which a blocking query may end late.
const endSlack = 3 * time.Second

// watches is the workload of clients that wait for changes with blocking queries.
type watches struct {
	*base.Env
	keys     *keyWatchers
	prefixes *prefixWatchers
	health   *healthWatchers
}

func newWatches(s *base.Env) Workload {
	return &watches{
		Env:      s,
		keys:     &keyWatchers{Env: s, nodes: s.AddGroup(watchersGroup)},
		prefixes: &prefixWatchers{Env: s, nodes: s.AddGroup(prefixWatchersGroup)},
		health:   &healthWatchers{Env: s, nodes: s.AddGroup(healthWatchersGroup)},
	}
}

func (w *watches) all() []watchers { return []watchers{w.keys, w.prefixes, w.health} }

// Start implements Workload.
func (w *watches) Start() []*sim.Node {
	for _, group := range w.all() {
		group.start()
	}
	if len(w.health.nodes) > 0 && w.Plan.Scenario.Checks.Bounds != "" {
		w.Cluster.Every(cluster.CheckInterval, func() { w.health.checkTimely(w.World.Now()) })
	}
	return nil
}

// Settle implements Workload. The queries in flight must end as well.
func (w *watches) Settle(r *verdict.Recovered) {
	if len(w.clients()) > 0 {
		r.Watches = w.Cluster.Until(w.Plan.Scenario.Recovery.Converge.Duration, w.settled)
		w.checkQueriesEnd()
		w.measureDelays()
	}
	for _, group := range w.all() {
		group.stop()
	}
}

// Report implements Workload.
func (w *watches) Report(*verdict.Result) {}

func (w *watches) settled() (bool, string) {
	for _, group := range w.all() {
		if ok, reason := group.settled(); !ok {
			return false, reason
		}
	}
	return true, ""
}

func (w *watches) clients() []*watcher {
	return slices.Concat(w.keys.clients(), w.prefixes.clients(), w.health.clients())
}

// checkQueriesEnd reports each watcher that has no successful query in time, although the faults and all writes have
// ended. The time limit allows for the query in flight to fail.
func (w *watches) checkQueriesEnd() {
	since := w.World.Now()
	for _, c := range w.clients() {
		limit := w.QueryTimeout(c.wait) + base.RetryDelay + w.LongestWait(c.wait) + endSlack
		ended := w.Cluster.Until(max(since+limit-w.World.Now(), 0), func() (bool, string) { return c.lastResponse > since, "" })
		if !ended.OK {
			invariant.BlockingQueriesEnd.Violate(w.World,
				"%s waits for up to %v, and none of its queries has succeeded since %v", c.Name, c.wait, since)
		}
	}
}

// measureDelays passes what the watchers have seen to the meter.
func (w *watches) measureDelays() {
	writes := writesByKey(w.History)
	for _, c := range w.clients() {
		for _, key := range slices.Sorted(maps.Keys(c.watches)) {
			w.Observer.Meter.AddWatch(w.World.Now(), c.watches[key], writes[key])
		}
	}
}

// writesByKey returns the writes of a history that may have taken effect.
func writesByKey(history []linearizability.Op) map[string][]meter.Write {
	writes := map[string][]meter.Write{}
	for _, o := range history {
		if o.Kind == linearizability.Get || o.Outcome == linearizability.Failed {
			continue
		}
		isAcknowledged := o.Outcome == linearizability.OK
		if isAcknowledged && !changes(o, true) {
			continue // its condition was not met
		}
		write := meter.Write{Value: o.Value, Call: o.Call, Return: o.Return, Acknowledged: isAcknowledged}
		writes[o.Key] = append(writes[o.Key], write)
	}
	return writes
}
