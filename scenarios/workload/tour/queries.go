package tour

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// watchedService is an external service whose tag is the mark that the watchers must see.
const watchedService = "tour-watched"

// A watcher is a blocking query that is repeated from the first lap on.
type watcher struct {
	agent, path string
	last        response
}

// blockingQueries requires that a write wakes the queries that have been waiting since the last lap.
func blockingQueries(v *visit) {
	if v.dc.watchers == nil {
		v.changeWatched(v.dc.first(), prompt)
		v.startWatchers()
	}
	v.awaitWatchers(v.catchUp())
	if v.after.backoff { // a query may still wait on a dead connection
		v.changeWatched(v.dc.first(), prompt)
		v.awaitWatchers(v.catchUp())
	}
	v.changeWatched(v.dc.last(), prompt)
	v.awaitWatchers(prompt)
}

// startWatchers starts queries at each agent, and at one agent of another datacenter.
func (v *visit) startWatchers() {
	const key = "/v1/kv/tour/watched?raw"
	add := func(agent string, paths ...string) {
		for _, path := range paths {
			w := &watcher{agent: agent, path: path}
			v.dc.watchers = append(v.dc.watchers, w)
			v.cluster.World.Go(func() { v.client.follow(w) })
		}
	}
	for _, agent := range v.dc.agents {
		add(agent, key, key+"&stale", v.dc.cachedRead())
	}
	if isFederated(v.Tour) {
		add(v.neighbour(v.dc).last(), key+"&dc="+v.dc.name, v.dc.cachedRead())
	}
}

// cachedRead returns the path of a read that an agent's cache keeps up to date.
func (dc *datacenter) cachedRead() string {
	return "/v1/health/service/" + watchedService + "?cached&dc=" + dc.name
}

// follow repeats a blocking query until the client is closed. The query waits for longer than any lap, so that only a
// wake-up can deliver a change.
func (c *client) follow(w *watcher) {
	index := ""
	for c.node.Running() {
		line := fmt.Sprintf("GET %s&wait=10m&index=%s", w.path, cmp.Or(index, "0"))
		w.last = c.send(w.agent, request{line: line, secret: c.adminSecret, timeout: time.Hour})
		index = w.last.header.Get("X-Consul-Index")
		if w.last.ok() != nil {
			index = ""
			time.Sleep(2 * time.Second)
		}
	}
}

// changeWatched gives a new mark to the key and the service that the watchers follow.
func (v *visit) changeWatched(via string, limit time.Duration) {
	mark := v.mark()
	change := fmt.Sprintf(`[{"KV": {"Verb": "set", "Key": "tour/watched", "Value": %q}},
		{"Node": {"Verb": "set", "Node": {"Node": "ext-watched", "Address": "192.0.2.1"}}},
		{"Service": {"Verb": "set", "Node": "ext-watched", "Service": {"ID": %[2]q, "Service": %[2]q, "Tags": [%[3]q]}}}]`,
		encode(mark), watchedService, mark)
	v.await([]string{via}, limit, "a successful transaction", func(agent string) error {
		return v.send(agent, "PUT /v1/txn", change).ok()
	})
	if v.err == nil {
		v.dc.watched = mark
	}
}

func (v *visit) awaitWatchers(limit time.Duration) {
	var agents []string
	for _, w := range v.dc.watchers {
		agents = append(agents, w.agent)
	}
	v.await(slices.Compact(agents), limit, "a wake-up with "+v.dc.watched, func(agent string) error {
		for _, w := range v.dc.watchers {
			if err := w.last.has(v.dc.watched); w.agent == agent && err != nil {
				return fmt.Errorf("GET %s last %w", w.path, err)
			}
		}
		return nil
	})
}

// preparedQueries executes a query that stays in place. With several datacenters, it finds its service only by a failover.
func preparedQueries(v *visit) {
	home := v.neighbour(v.dc)
	service := "tour-for-" + v.dc.name
	if !v.dc.hasQuery {
		query := fmt.Sprintf(`{"Name": "tour", "Service": {"Service": %q, "Failover": {"Datacenters": [%q]}}}`, service, home.name)
		v.must("POST /v1/query", query, v.dc.last())
		v.dc.hasQuery = true
	}
	mark := v.mark()
	node := "ext-for-" + v.dc.name // only its home has that name, so a DNS answer must name the right datacenter
	instance := fmt.Sprintf(`{"Node": %q, "Address": "192.0.2.2", "Service": {"Service": %q, "Tags": [%q]}}`, node, service, mark)
	v.must("PUT /v1/catalog/register", instance, home.first())
	v.expect("/v1/query/tour/execute", mark, v.dc.agents...)
	v.expectAddress("tour.query.consul.", v.dc.agents...)
}
