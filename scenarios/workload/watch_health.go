package workload

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/trace"
)

var healthWatchersGroup = Group{
	Key: "health_watchers", Nodes: "n", Most: 3, Agents: true,
	Does: "each watch a client agent's service (ID job), with a filter",
}

// healthWatcher watches the health check of a client agent's service "job" (machine.Job), with a filter.
type healthWatcher struct {
	*watcher
	agent       string
	node        string // the agent's name in the last query; a fault may rename its machine
	started     time.Duration
	index       uint64
	critical    bool // whether the job's check was critical in the last response
	hasResponse bool // whether a query has succeeded
}

// healthWait is the time for which the blocking queries of health watchers wait.
const healthWait = 4 * watchWait

// healthWatchers are the watchers of health checks.
type healthWatchers struct {
	*base.Env
	nodes []*sim.Node
	all   []*healthWatcher
}

func (w *healthWatchers) start() {
	for i, n := range w.nodes {
		n.Start(watchProgram(w.Env, n.Name(), healthWait, func(c *watcher) func(context.Context) error {
			agents := w.Plan.AgentNames()
			h := &healthWatcher{watcher: c, agent: agents[len(agents)-1-i%len(agents)], started: w.World.Now()}
			w.all = append(w.all, h)
			return h.iterate
		}))
	}
}

func (w *healthWatchers) stop() { w.Cluster.StopClients(w.nodes) }

func (w *healthWatchers) clients() (all []*watcher) {
	for _, h := range w.all {
		all = append(all, h.watcher)
	}
	return all
}

// iterate sends one blocking query for the job's critical checks, and records the result.
func (h *healthWatcher) iterate(ctx context.Context) error {
	if node := h.Cluster.NodeName(h.agent); node != h.node {
		h.node = node
		h.index = 0 // it belongs to the query with the former name
	}
	q := &api.QueryOptions{WaitIndex: h.index, WaitTime: h.wait,
		Filter: fmt.Sprintf(`Status == "critical" and Node == %q`, h.node)}
	job := machine.ServiceName(machine.Job, h.Machines.ByAgent[h.agent].Group)
	checks, meta, err := h.API().Health().Checks(job, q.WithContext(ctx))
	if err != nil {
		h.Switch()
		return err
	}
	h.critical = len(checks) > 0
	h.hasResponse = true
	h.index = meta.LastIndex
	h.lastResponse = h.World.Now()
	h.World.Recordf(trace.Op, h.Name, "", "the service job on %s has critical=%t at index %d", h.agent, h.critical,
		meta.LastIndex)
	return nil
}

// mismatch describes how the watcher's view is wrong, or returns "". It is wrong if no query has succeeded, or if the
// agent is running and the view does not reflect the job's last change, which is more than maxLag old.
func (h *healthWatcher) mismatch(now, maxLag time.Duration) string {
	if !h.hasResponse {
		return fmt.Sprintf("%s has watched the service job on %s since %v without a successful response",
			h.Name, h.agent, h.started)
	}
	m := h.Machines.ByAgent[h.agent]
	changed := m.Changed[machine.Job]
	if m.Stopped > 0 || changed == 0 || now-changed <= maxLag || h.critical != m.JobUp {
		return ""
	}
	return fmt.Sprintf("%s sees the service job on %s with critical=%t, but it has had up=%t since %v", h.Name,
		h.agent, h.critical, m.JobUp, changed)
}

// checkTimely reports watchers that did not see a change in time. For its first successful query a watcher gets an
// extra client timeout, since the first server that it tries may be unresponsive.
func (w *healthWatchers) checkTimely(now time.Duration) {
	for _, h := range w.all {
		if !h.hasResponse && now-h.started <= w.QueryTimeout(healthWait)+w.Machines.Detection() {
			continue
		}
		if reason := h.mismatch(now, w.Machines.Detection()+watchSlack); reason != "" {
			invariant.WatchOfChecks.Violate(w.World, "%s", reason)
		}
	}
}

// settled implements watchers.
func (w *healthWatchers) settled() (bool, string) {
	for _, h := range w.all {
		if reason := h.mismatch(w.World.Now(), 0); reason != "" {
			return false, reason
		}
	}
	return true, ""
}
