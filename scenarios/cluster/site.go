package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"tribune/impl/config"
	"tribune/scenarios/cluster/release"
	"tribune/scenarios/cluster/siteconfig"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// baseSettings returns the configuration to which the run adds an agent's place in the cluster: that of the scenario's
// section config, or else the simulator's own. What neither sets has the default of the agent's release.
func (c *Cluster) baseSettings(name string) (*config.Config, error) {
	s := config.Default()
	if !c.upgraded(name) {
		s = release.EarlierDefaults()
	}
	site := c.Plan.Scenario.Config
	switch {
	case site == nil:
		s.Join.Interval = 2 * time.Second
		s.WAN.Join.Interval = s.Join.Interval
		return s, nil
	case c.configure[name] != nil:
		return siteconfig.LoadOnto(s, siteconfig.Client, site.Agents)
	}
	return siteconfig.LoadOnto(s, siteconfig.Server, site.Servers)
}

// Boot starts the first process of an agent, at a random time in the scenario's StartWindow. The first server starts at
// once, and no other agent right after it: a join that finds no server is repeated only after retry_interval.
func (c *Cluster) Boot(name string) {
	const headStart = 0.1 // of the window
	var at time.Duration
	if window := c.Plan.Scenario.StartWindow(); window > 0 && name != c.Plan.Servers[0].Name {
		share := headStart + (1-headStart)*sim.Stream(c.Plan.Seed, "start of "+name).Float64()
		at = time.Duration(share * float64(window))
	}
	c.At(at, func() { c.StartAgent(name) })
}

// runAndLeave runs an agent that leaves the cluster when ctx ends, as `tribune agent` does with leave_on_terminate.
func runAndLeave(ctx context.Context, a release.Agent) error {
	running := context.WithoutCancel(ctx)
	left := make(chan error, 1)
	stop := context.AfterFunc(ctx, func() { left <- a.Leave(running) })
	err := a.Run(running)
	if stop() {
		return err
	}
	return errors.Join(err, <-left)
}

// leftOnStop is like Injected, for the graceful stops of agents that then leave the cluster.
func (c *Cluster) leftOnStop(until time.Duration, nodes []string) bool {
	stops := func(f nemesis.FaultRecord) bool { return f.Effects.Any(nemesis.ShutsDown) }
	return slices.ContainsFunc(nodes, func(node string) bool {
		return c.Plan.LeavesOnStop(node) && c.injected(stops, until, []string{node})
	})
}
