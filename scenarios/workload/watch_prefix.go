package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
	"tribune/impl/server"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/diff"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/trace"
)

var prefixWatchersGroup = Group{
	Key: spec.PrefixWatchers, Nodes: "p", Most: 2,
	Does: "watch all keys with a prefix",
}

// watchedPrefix is the prefix that prefix watchers watch. It matches the keys k1, k10, k11 and so on.
const watchedPrefix = "k1"

// prefixWatcher watches all keys with a prefix. The first, third and so on use stale reads and stay with one agent.
// The others use consistent reads, and pick a random agent after an error.
type prefixWatcher struct {
	*watcher
	stale      bool
	lastSource string // source of index and list, or "" if unknown; only responses from one source are comparable
	index      uint64 // index for the next blocking query
	list       string // the result at index
}

// prefixWatchers are the watchers of the prefix.
type prefixWatchers struct {
	*base.Env
	nodes []*sim.Node
	all   []*prefixWatcher
}

func (w *prefixWatchers) start() {
	for i, n := range w.nodes {
		n.Start(watchProgram(w.Env, n.Name(), watchWait, func(c *watcher) func(context.Context) error {
			p := &prefixWatcher{watcher: c, stale: i%2 == 0}
			if p.stale {
				p.Current = i / 2 % len(p.APIs)
			}
			p.follow(w.watchedKeys()...)
			w.all = append(w.all, p)
			return p.iterate
		}))
	}
}

// watchedKeys returns those of the workload's keys that have the prefix.
func (w *prefixWatchers) watchedKeys() (keys []string) {
	for i := range w.Plan.Scenario.Workload.Keys {
		if key := sharedKey(i); strings.HasPrefix(key, watchedPrefix) {
			keys = append(keys, key)
		}
	}
	return keys
}

func (w *prefixWatchers) stop() { w.Cluster.StopClients(w.nodes) }

func (w *prefixWatchers) clients() (all []*watcher) {
	for _, p := range w.all {
		all = append(all, p.watcher)
	}
	return all
}

// source names what will serve the next response: "consistent", one process of a server, or "" if that is unknown.
func (p *prefixWatcher) source() string {
	switch {
	case !p.stale:
		return "consistent"
	case p.MayBeForwarded("stale"):
		return ""
	}
	server := p.Endpoints[p.Current]
	return fmt.Sprintf("%s, process %d", server, p.World.Node(server).Starts())
}

// iterate waits for the keys to change.
func (p *prefixWatcher) iterate(ctx context.Context) error {
	source := p.source()
	start := p.World.Now()
	if source != p.lastSource {
		p.lastSource = source
		p.index = 0
		p.list = ""
	}
	q := &capi.QueryOptions{WaitIndex: p.index, WaitTime: p.wait, AllowStale: p.stale, RequireConsistent: !p.stale}
	pairs, meta, err := p.API().KV().List(watchedPrefix, q.WithContext(ctx))
	if err != nil {
		if !p.stale {
			p.Switch()
		}
		p.lastSource = "" // the server may have restarted
		return err
	}
	p.lastResponse = p.World.Now()
	values := map[string]string{}
	for _, pair := range pairs {
		values[pair.Key] = p.ValueOf(pair.Value)
	}
	p.see(values)
	if p.source() != source || meta.LastContact >= base.UnknownAge { // perhaps from another process, or from the leader
		p.lastSource = ""
		return nil
	}
	if !p.stale && meta.LastIndex == p.index {
		p.checkWakeUp(start, watchedPrefix+"*", func(key string) (watched, exists bool) {
			return strings.HasPrefix(key, watchedPrefix), slices.ContainsFunc(pairs,
				func(p *capi.KVPair) bool { return p.Key == key })
		})
	}
	var b strings.Builder
	for _, pair := range pairs {
		fmt.Fprintf(&b, "%s=%s@%d ", pair.Key, values[pair.Key], pair.ModifyIndex)
	}
	p.observe(meta.LastIndex, b.String())
	return nil
}

// observe compares a response with the last one, if their source is known: the index must not decrease, and the same
// index must have the same result, or a client that waits for a higher index would miss the change.
func (p *prefixWatcher) observe(index uint64, list string) {
	p.World.Recordf(trace.Op, p.Name, "", "watch %s*: at %d %s", watchedPrefix, index, list)
	switch {
	case p.lastSource == "":
	case index < p.index:
		invariant.MonotonicIndex.Violate(p.World,
			"%s (%s): X-Consul-Index of %s* went from %d to %d", p.Name, p.lastSource,
			watchedPrefix, p.index, index)
	case index == p.index && list != p.list:
		invariant.OneResultPerIndex.Violate(p.World, "%s (%s): two results for %s* at index %d: %s", p.Name,
			p.lastSource, watchedPrefix, index,
			diff.Lists(strings.Fields(p.list), "in the first", strings.Fields(list), "in the second"))
	}
	p.index = index
	p.list = list
}

// settled implements watchers.
func (w *prefixWatchers) settled() (bool, string) {
	resp, err := cluster.Query(w.Cluster, (*server.Server).KVGet,
		api.KVRequest{Key: watchedPrefix, Recurse: true, QueryOptions: api.QueryOptions{AllowStale: true}})
	if err != nil {
		return false, err.Error()
	}
	var b strings.Builder
	for _, e := range resp.Entries {
		fmt.Fprintf(&b, "%s=%s@%d ", e.Key, w.ValueOf(e.Value), e.ModifyIndex)
	}
	for _, p := range w.all {
		if p.list != b.String() {
			return false, fmt.Sprintf("%s has missed a change of %s*: %s", p.Name, watchedPrefix,
				diff.Lists(strings.Fields(p.list), "in its last result", strings.Fields(b.String()), "on the leader"))
		}
	}
	return true, ""
}
