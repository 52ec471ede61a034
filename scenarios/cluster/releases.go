package cluster

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/scenarios/cluster/release"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

var _ nemesis.Upgrader = (*Cluster)(nil)

// Process returns a running agent of either release; nil if its process is down or still starting.
func (c *Cluster) Process(name string) release.Agent { return c.processes[name] }

// Processes returns the running agents of either release by name. The caller must not change the map.
func (c *Cluster) Processes() map[string]release.Agent { return c.processes }

// Install implements nemesis.Upgrader.
func (c *Cluster) Install(name string, current bool) {
	servers := c.Plan.Scenario.ServersOf(spec.DatacenterOf(name))
	if !current && slices.Contains(servers, name) && c.AllUpgraded(servers) {
		c.rolledBackLate[name] = true
	}
	c.installed[name] = current
}

// upgraded reports whether an agent's next process runs the current release.
func (c *Cluster) upgraded(name string) bool {
	if current, changed := c.installed[name]; changed {
		return current
	}
	return c.Plan.Scenario.StartsUpgraded(name)
}

// AllUpgraded reports whether the current release is installed for all these agents.
func (c *Cluster) AllUpgraded(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !c.upgraded(name) })
}

// NeverUpgraded reports whether an agent has always had the earlier release.
func (c *Cluster) NeverUpgraded(name string) bool {
	_, changed := c.installed[name]
	return !changed && !c.upgraded(name)
}

// serverWith returns a server of the first datacenter with the current release, or with the earlier one; "" if there
// is none. It prefers followers.
func (c *Cluster) serverWith(current bool) (found string) {
	for _, name := range c.Plan.ServerNames() {
		if c.upgraded(name) == current {
			if found = name; name != c.Leader() {
				break
			}
		}
	}
	return found
}

// recordRelease records the release of a node's next process, if the scenario has two.
func (c *Cluster) recordRelease(node *sim.Node) {
	switch s := c.Plan.Scenario; {
	case !s.Upgrades():
	case c.upgraded(node.Name()):
		node.RecordRelease(sim.CurrentRelease)
	default:
		node.RecordRelease(s.Upgrade.From)
	}
}

// newAgent starts an agent of the current release, or else of the earlier one, for which the second result is nil.
func newAgent(ctx context.Context, current bool, s *config.Config, log *slog.Logger) (release.Agent, *agent.Agent, error) {
	if !current {
		a, err := release.StartEarlier(ctx, s, log)
		return a, nil, err
	}
	a, err := agent.New(ctx, s, log)
	if err != nil {
		return nil, nil, err
	}
	return release.Current(a), a, nil
}

// stopsAsDocumented reports whether a panic is one of the two that the manual names.
func (c *Cluster) stopsAsDocumented(name, text string) bool {
	// A server that was rolled back after the upgrade of its datacenter was complete must stop at the first command that it
	// does not know.
	meetsNewCommand := c.rolledBackLate[name] && strings.Contains(text, "this server must be upgraded")
	// raft panics if the disk fails the read of a committed entry that it must apply.
	cannotReadLog := strings.Contains(text, "read "+raftDir+"/wal/") && strings.Contains(text, ".wal: "+syscall.EIO.Error())
	return meetsNewCommand || cannotReadLog
}

// reportAllowedPanics adds a note for each server that has stopped as documented.
func (c *Cluster) reportAllowedPanics(r *verdict.Result) {
	for _, name := range slices.Sorted(maps.Keys(c.allowedPanics)) {
		r.Exercised.Add(exercise.Note, true, "%s had a panic that is a known limit of the agent, so %q allows it: %s",
			name, invariant.NoPanic.Name, c.allowedPanics[name])
	}
}

// methodName returns the name of the method in a method expression.
func methodName(method any) string {
	name := runtime.FuncForPC(reflect.ValueOf(method).Pointer()).Name()
	return name[strings.LastIndexByte(name, '.')+1:]
}
