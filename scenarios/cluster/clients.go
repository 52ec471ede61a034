package cluster

import (
	"errors"
	"strings"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/sim"
)

// Timeout returns the workload's operation timeout.
func (c *Cluster) Timeout() time.Duration { return c.Plan.Scenario.Workload.Timeout.Duration }

// RecoveryTimeout returns the timeout of the requests that test the recovery. A scenario may give its clients less time
// than a sound cluster needs, so it is at least the default timeout.
func (c *Cluster) RecoveryTimeout() time.Duration {
	return max(c.Timeout(), spec.Defaults().Workload.Timeout.Duration)
}

// CheckRunning reports whether the node exists and its client is running. It records a violation if the client has
// exited, since its remaining operations would not be checked.
func (c *Cluster) CheckRunning(name string) bool {
	n := c.World.Node(name)
	switch {
	case n == nil:
		return false
	case !n.Running() && !c.checkPanic(name, n.Err()):
		invariant.ClientsKeepRunning.Violate(c.World, "%s exited unexpectedly: %v", name, n.Err())
	}
	return n.Running()
}

// StopClients stops clients that are expected to be running; see CheckRunning.
func (c *Cluster) StopClients(nodes []*sim.Node) {
	for _, n := range nodes {
		if c.CheckRunning(n.Name()) {
			c.StopClient(n)
		}
	}
}

// StopClient cancels the operation of a client and waits for it to exit. It kills the client after twice the
// RecoveryTimeout.
func (c *Cluster) StopClient(n *sim.Node) {
	if err := n.Stop(2 * c.RecoveryTimeout()); errors.Is(err, sim.ErrStopTimeout) {
		n.Kill()
	}
	c.checkPanic(n.Name(), n.Err())
}

// checkPanic reports whether a process ended with a panic, and if so records a violation, unless the manual allows it.
func (c *Cluster) checkPanic(name string, err error) bool {
	var p *sim.PanicError
	if !errors.As(err, &p) {
		return false
	}
	text, _, _ := strings.Cut(strings.TrimSpace(p.Text), "\n")
	switch {
	case !c.stopsAsDocumented(name, text):
		invariant.NoPanic.Violate(c.World, "%s: %s", name, text)
	case c.allowedPanics[name] == "":
		c.allowedPanics[name] = text
	}
	return true
}
