package cluster

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"tribune/scenarios/spec/clocks"
	"tribune/scenarios/spec/faults"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

var (
	_ nemesis.Cluster = (*Cluster)(nil)
	_ faults.Site     = (*Cluster)(nil)
)

// Who implements nemesis.Cluster. It also resolves raft IDs and addresses in the first datacenter, because log lines
// name servers by them.
func (c *Cluster) Who(ref string) string {
	switch {
	case ref == faults.Leader:
		return c.Leader()
	case ref == faults.Holder && c.Lock != nil:
		return c.Lock.Holder()
	case ref == faults.Old || ref == faults.New:
		return c.serverWith(ref == faults.New)
	}
	for _, name := range c.Plan.ServerNames() {
		if host, _, err := net.SplitHostPort(ref); err == nil && host == c.AddressOf(name) {
			return name
		}
		if a := c.processes[name]; a != nil && a.Raft().Status().ID == ref {
			return name
		}
	}
	return ""
}

// Down implements nemesis.Cluster. The process is not started again until Up.
func (c *Cluster) Down(name string, end func()) {
	c.down[name]++
	end()
	c.removeIfStopped(name)
}

// KeptDown reports whether Down has been called for a machine, and Up not yet. Its process may still be stopping.
func (c *Cluster) KeptDown(name string) bool { return c.down[name] > 0 }

// Up implements nemesis.Cluster.
func (c *Cluster) Up(name string) {
	if c.down[name]--; c.down[name] == 0 {
		c.StartAgent(name)
	}
}

// Begin implements nemesis.Cluster.
func (c *Cluster) Begin(injection nemesis.Injection, nodes []string) (end func()) {
	for _, k := range faults.Kinds() {
		if k.Name == injection.Kind {
			return k.Begin(c, nodes)
		}
	}
	return func() {}
}

// Leave implements faults.Cluster.
func (c *Cluster) Leave(name string) {
	leave := c.Operation(nemesis.Injection{Fault: nemesis.Fault{Kind: faults.Leave}}, name, "")
	c.World.Go(func() { _ = leave.Try(context.Background()) }) // an agent that is down cannot leave
}

// Return implements faults.Cluster.
func (c *Cluster) Return(name string) { c.Up(name) }

// DestroySession implements faults.Cluster.
func (c *Cluster) DestroySession() { c.Lock.DestroySession() }

// StopServices implements faults.Site.
func (c *Cluster) StopServices(machine string) (end func()) { return c.Services.Stop(machine) }

// Repair implements nemesis.Cluster. If a server is not running after its restart on a corrupted disk, Repair deletes
// its data directory, as an operator would, and the server rejoins under a new ID.
func (c *Cluster) Repair(node *sim.Node) {
	name := node.Name()
	for c.down[name] > 0 { // a server detects corruption only when it starts
		for c.down[name] > 0 {
			time.Sleep(restartDelay)
		}
		time.Sleep(restartDelay)
	}
	if c.processes[name] != nil {
		return
	}
	c.Down(name, node.Kill)
	for errors.Join(node.Disk().RemoveAll("/data"), node.Disk().SyncDir("/")) != nil {
		time.Sleep(restartDelay) // another fault affects that disk
	}
	c.World.Recordf(trace.Fault, "", "", "%s gets an empty disk", name)
	c.Up(name)
}

// Injected reports whether a fault of the given kind was injected into one of the nodes and lasted at least until the
// given time. The restart of an agent with leave_on_terminate also counts as a leave.
func (c *Cluster) Injected(kind string, until time.Duration, nodes ...string) bool {
	if kind == faults.Leave && c.leftOnStop(until, nodes) {
		return true
	}
	return c.injected(func(f nemesis.FaultRecord) bool { return f.Kind == kind }, until, nodes)
}

// Affected is like Injected, for any kind of fault with one of the given effects.
func (c *Cluster) Affected(by nemesis.Effects, until time.Duration, nodes ...string) bool {
	if by.Any(nemesis.LeavesCluster) && c.leftOnStop(until, nodes) {
		return true
	}
	return c.injected(func(f nemesis.FaultRecord) bool { return f.Effects.Any(by) }, until, nodes)
}

// Clocks returns the bounds of the rates that the clocks of some nodes have had so far.
func (c *Cluster) Clocks(nodes ...string) clocks.Bounds {
	return clocks.Of(c.Plan.Scenario, c.Nemesis.Log(), nodes...)
}

func (c *Cluster) injected(matches func(nemesis.FaultRecord) bool, until time.Duration, nodes []string) bool {
	return slices.ContainsFunc(c.Nemesis.Log(), func(f nemesis.FaultRecord) bool {
		lasted := f.Until == 0 || f.Until >= until
		return matches(f) && lasted && slices.ContainsFunc(f.Nodes,
			func(n string) bool { return slices.Contains(nodes, n) })
	})
}
