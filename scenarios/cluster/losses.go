package cluster

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"tribune/scenarios/cluster/release"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/sim/trace"
)

// The docs name three ways in which an operator loses acknowledged writes: a restore, a recovery, and an empty server with
// bootstrap that creates a second cluster. Each is a Loss, and the checks of data require nothing of that period. So is
// an agent's visit to another cluster; see visits.go and newcomers.go.
//
// After a recovery or a bootstrap, some servers may have the data of another history than the cluster's. These outsiders
// count as down until the leader adds them to its raft group. From then on all checks apply to them,
// so it shows if the leader has admitted one with wrong data.

// A Loss is a period whose acknowledged writes may be lost.
type Loss struct {
	From  time.Duration
	Until time.Duration // 0 while it lasts
}

func (l *Loss) lastedUntil(t time.Duration) bool { return l.Until == 0 || l.Until >= t }

// Losses returns the periods whose writes may be lost so far.
func (c *Cluster) Losses() (all []Loss) {
	for _, l := range c.losses {
		all = append(all, *l)
	}
	return all
}

// beginLoss records that the writes from a time on may be lost.
func (c *Cluster) beginLoss(from time.Duration) *Loss {
	if len(c.losses) == 0 {
		for _, i := range invariant.OfKeptWrites() {
			c.World.Excuse(i.Name)
		}
	}
	c.beginWatchingOutsiders()
	c.World.Recordf(trace.Op, "", "", "writes from %v on may be lost", from)
	c.losses = append(c.losses, &Loss{From: from})
	return c.losses[len(c.losses)-1]
}

// An outsider is a server whose data may not be those of the cluster.
type outsider struct {
	loss     *Loss         // it lasts until its last outsider is admitted; nil while a newcomer has lost nothing
	process  release.Agent // nil unless it runs
	register func()        // shows the process to the checks
	repairAt time.Duration // when the operator removes its raft data; 0: not before the end of the faults
}

const raftDir = "/data/raft"

// setAside makes servers outsiders.
func (c *Cluster) setAside(loss *Loss, servers ...string) {
	loss.Until = c.World.Now() // stays if there are none
	for _, name := range servers {
		loss.Until = 0
		c.outsiders[name] = &outsider{loss: loss}
	}
}

// setAsideIfEmpty makes a server an outsider if it starts without a log, and can get another log than the cluster's.
// It notes an empty client agent likewise: that one may join an outsider's cluster, and stays while that works.
func (c *Cluster) setAsideIfEmpty(name string) {
	disk := c.World.Node(name).Disk()
	isServer := slices.Contains(c.Plan.ServerNames(), name)
	lacksCluster := !isServer && disk.Content("/data/serf/cluster.json") == nil
	lacksLog := isServer && disk.Content(raftDir+"/wal/meta.json") == nil
	if c.hasOtherHistory() && lacksCluster {
		c.newAgents = append(c.newAgents, name)
	}
	mayJoinForeign := false
	if lacksCluster || lacksLog {
		mayJoinForeign = c.foreign.noteNewcomer(name)
	}
	switch {
	case !lacksLog || c.outsiders[name] != nil:
	case c.hasBootstrap(name) || c.hasOtherHistory():
		c.setAside(c.beginLoss(c.World.Now()), name)
	case mayJoinForeign: // its loss begins only if it does
		c.outsiders[name] = &outsider{}
		c.beginWatchingOutsiders()
	}
}

// hasOtherHistory reports whether an outsider may have data that are not the cluster's. One that only waits has none.
func (c *Cluster) hasOtherHistory() bool {
	for _, o := range c.outsiders {
		if o.loss != nil {
			return true
		}
	}
	return false
}

// hasBootstrap reports whether a server's next process has the setting bootstrap; see spec.Agent.Bootstrap.
func (c *Cluster) hasBootstrap(name string) bool {
	return name == c.bootstrap && c.monitor != nil && len(c.monitor.commits) > 0
}

func (c *Cluster) beginWatchingOutsiders() {
	if !c.watchesOutsiders {
		c.watchesOutsiders = true
		c.Every(CheckInterval, c.watchOutsiders)
	}
}

// watchOutsiders admits the outsiders that the leader has added. Like an operator, it repairs those that stay out.
func (c *Cluster) watchOutsiders() {
	for _, name := range slices.Sorted(maps.Keys(c.outsiders)) {
		o := c.outsiders[name]
		switch {
		case o.process != nil && c.inLeadersGroup(o.process.Raft().Status().ID):
			c.admit(name)
		case o.repairAt > 0 && c.World.Now() >= o.repairAt:
			o.repairAt = 0
			c.World.Go(func() { c.removeRaftData(name) })
		}
	}
}

func (c *Cluster) inLeadersGroup(id string) bool {
	leader := c.Leader()
	if leader == "" {
		return false
	}
	group, _ := c.processes[leader].Raft().Servers() // after an error the next poll asks again
	for _, s := range group {
		if s.ID == id {
			return true
		}
	}
	return false
}

func (c *Cluster) admit(name string) {
	admitted := c.outsiders[name]
	delete(c.outsiders, name)
	admitted.register()
	c.World.Recordf(trace.Op, "", "", "%s is in the leader's raft group, so the checks apply to it", name)
	if admitted.loss == nil {
		return
	}
	for _, o := range c.outsiders {
		if o.loss == admitted.loss {
			return
		}
	}
	admitted.loss.Until = c.World.Now()
}

// removeRaftData restarts a server without its raft directory.
func (c *Cluster) removeRaftData(name string) {
	node := c.World.Node(name)
	c.Down(name, node.Kill)
	for errors.Join(node.Disk().RemoveAll(raftDir), node.Disk().SyncDir("/data")) != nil && !c.closed {
		time.Sleep(restartDelay) // another fault affects that disk
	}
	c.World.Recordf(trace.Fault, "", "", "an operator removes the raft data of %s", name)
	c.Up(name)
}

const (
	// joinTime is the time in which an outsider of a healed cluster joins it by itself, if it ever does.
	joinTime = 15 * time.Second
	// restoreTime is the time in which a healed cluster finishes or drops a restore whose command has failed.
	restoreTime = 30 * time.Second
)

// EndLosses does what an operator must do after the faults, until no more writes can be lost. It returns the time that this
// took. A failure shows in the checks of the recovery.
func (c *Cluster) EndLosses() time.Duration {
	began := c.World.Now()
	if len(c.unsureRestores) > 0 {
		time.Sleep(restoreTime)
		for _, l := range c.unsureRestores {
			l.Until = c.World.Now()
		}
	}
	allAdmitted := func() (bool, string) { return len(c.outsiders) == 0, "" }
	if !c.Until(joinTime, allAdmitted).OK {
		// The client agents must find the majority while the other servers still run.
		limit := c.Plan.Scenario.Recovery.Members.Duration
		c.checkAgentsFollow(c.Until(limit, c.agentsReadMajority), limit)
		c.bootstrap = ""
		for _, name := range slices.Sorted(maps.Keys(c.outsiders)) {
			if c.outsiders[name] != nil { // it may have been admitted meanwhile
				c.removeRaftData(name)
			}
		}
		c.Until(limit, allAdmitted)
	}
	return c.World.Now() - began
}

// agentsReadMajority reports whether every client agent from before the outsiders reads a key that the leader has just
// written.
func (c *Cluster) agentsReadMajority() (bool, string) {
	const path = "/v1/kv/majority"
	leader, value := c.Leader(), c.World.Now().String()
	if leader == "" {
		return false, "no server leads"
	}
	if status, text := c.Request(leader, http.MethodPut, path, value); status != http.StatusOK {
		return false, fmt.Sprintf("a write at the leader %s returns %d %s", leader, status, text)
	}
	for _, agent := range c.Plan.AgentNames() {
		if slices.Contains(c.newAgents, agent) {
			continue
		}
		if status, text := c.Request(agent, http.MethodGet, path+"?raw&consistent", ""); text != value {
			time.Sleep(time.Second) // keeps the log small
			return false, fmt.Sprintf("%s returns %d %q for a key to which %s has just written %q", agent, status, text, leader, value)
		}
	}
	return true, ""
}

func (c *Cluster) checkAgentsFollow(followed verdict.Reached, limit time.Duration) {
	if !followed.OK {
		invariant.DataOfMajority.Violate(c.World, "%v after the faults, %s", limit, followed.Text)
	}
}
