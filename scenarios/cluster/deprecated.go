package cluster

import (
	"context"
	"time"

	"tribune/impl/server"
	"tribune/scenarios/verdict"
)

// Deprecated: Use [PollInterval].
const LookEvery = PollInterval

// Deprecated: Use [Query].
func Ask[Request, Response any](c *Cluster, read func(*server.Server, context.Context, Request) (Response, error),
	r Request) (Response, error) {
	return Query(c, read, r)
}

// Deprecated: Use [Cluster.CheckRunning].
func (c *Cluster) Works(name string) bool { return c.CheckRunning(name) }

// Deprecated: Use [Cluster.Injected].
func (c *Cluster) Struck(kind string, until time.Duration, nodes ...string) bool {
	return c.Injected(kind, until, nodes...)
}

// Deprecated: Use [Monitor.Poll].
func (m *Monitor) Look() { m.Poll() }

// Deprecated: Use [Monitor.Suspect].
func (m *Monitor) Doubt(name string) { m.Suspect(name) }

// Deprecated: Use [Monitor.Suspected].
func (m *Monitor) Doubted(name string) bool { return m.Suspected(name) }

// Deprecated: Use [Monitor.MeasureMemory].
func (m *Monitor) Weigh(r *verdict.Result) { m.MeasureMemory(r) }

// Deprecated: Use [CheckInterval].
const CheckEvery = CheckInterval

// Deprecated: Use [Monitor.FederatedAt].
func (m *Monitor) Separated() time.Duration { return m.FederatedAt() }
