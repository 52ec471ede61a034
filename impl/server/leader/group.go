package leader

import (
	"context"
	"slices"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/fsm/autopilot"
	"tribune/impl/gossip"
)

// groupSyncer syncs the raft group with the servers in gossip: it adds live ones, gives them a vote, and
// removes former and dead ones.
type groupSyncer struct {
	*Duties
	serverHistory
}

func newGroupSyncer(d *Duties) *groupSyncer {
	h := newServerHistory()
	h.reconnect = d.Reconnect
	return &groupSyncer{Duties: d, serverHistory: h}
}

// sync makes the changes that are possible now. It returns false, so that it soon runs again, if more may
// follow: after an error or a planned change, while the group has a non-voter or a server that gossip has not
// listed, and while two or more voters have failed.
func (g *groupSyncer) sync(ctx context.Context) (done bool) {
	members, err := g.Server.Group()
	if err != nil {
		return false
	}
	settings, err := autopilot.Settings(g.State.Read(), g.Autopilot)
	if err != nil {
		g.Logger.Error("could not read the autopilot configuration", "error", err)
		return false
	}
	seen := g.verifiedServers()
	want := wantedSize(largestExpect(g.Expect, seen), settings)
	g.lingering = g.findLingering(ctx, members, seen)
	plan := g.plan(members, seen, g.RaftID, want, time.Now())
	for _, c := range plan {
		if ctx.Err() != nil {
			return false
		}
		if !c.remove && !g.admissible(ctx, members, c) {
			continue
		}
		if err := g.apply(c); err != nil {
			g.Logger.Error("could not change the raft group", "server", c.name, "error", err)
			return false
		}
	}
	allVoters := g.promote(ctx, seen, time.Duration(settings.ServerStabilizationTime))
	return allVoters && len(plan) == 0 && len(g.missing) == 0 && len(g.failed) < 2
}

// findLingering returns the IDs of the voters that have left but still respond, if several leave at once. Each runs
// for some seconds more, and its vote may be needed to remove the others.
func (g *groupSyncer) findLingering(ctx context.Context, members []consensus.Server, seen []gossip.Server) map[string]bool {
	leaving := slices.DeleteFunc(slices.Clone(members), func(m consensus.Server) bool {
		return !m.Voter || !gossip.HasLeft(seen, m.ID)
	})
	if len(leaving) < 2 {
		return nil
	}
	lingering := map[string]bool{}
	for _, m := range leaving {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		lingering[m.ID] = g.Server.CaughtUp(ctx, m)
		cancel()
	}
	return lingering
}

func (g *groupSyncer) apply(c change) error {
	if c.remove {
		g.Logger.Info("removing a server from the raft group", "server", c.name, "id", c.server.ID, "address",
			c.server.Address, "why", c.reason)
		return g.Server.RemoveServer(c.server.ID)
	}
	g.Logger.Info("adding a server to the raft group, or changing its address", "server", c.name, "id", c.server.ID,
		"address", c.server.Address)
	return g.Server.SetServer(c.server)
}

// admissible reports whether a server may be added, or its address changed. Unless the server is the leader
// itself, admissible asks it for its raft group, and returns false if the request fails, or if that group is not
// empty and has none of members. Such a group is another cluster, and the server would lose its data here.
func (g *groupSyncer) admissible(ctx context.Context, members []consensus.Server, c change) bool {
	if c.server.ID == g.RaftID {
		return true
	}
	theirs, err := g.Server.GroupOf(ctx, c.server.Address)
	if err != nil {
		g.Logger.Warn("not adding a server to the raft group or changing its address: could not read its group",
			"server", c.name, "address", c.server.Address, "error", err)
		return false
	}
	if disjoint(members, theirs) {
		// The advice takes no side: this leader may be the one that was restored from an old backup.
		g.Logger.Error("not adding a server to the raft group or changing its address: its group has no server in common with "+
			"this one. Either group may have the data that you want to keep: compare them before you clear a data directory",
			"server", c.name, "address", c.server.Address, "its_group_size", len(theirs), "own_group_size", len(members))
		return false
	}
	return true
}

// promote makes a non-voter a voter once it has caught up (see Server.CaughtUp; Ongaro's thesis, section 4.2.1).
// If the group has at least Expect voters, a non-voter must also stay caught up for the stabilization period.
// promote reports whether the group had no non-voters; it returns false after an error.
func (g *groupSyncer) promote(ctx context.Context, seen []gossip.Server, stabilization time.Duration) (allVoters bool) {
	members, err := g.Server.Group()
	if err != nil {
		return false
	}
	if _, ok := Standby(members, seen); ok {
		stabilization = max(stabilization, standbyTime)
	}
	voters := 0
	for _, m := range members {
		if m.Voter {
			voters++
		}
	}
	allVoters = true
	for _, m := range members {
		if m.Voter {
			delete(g.caughtUp, m.ID)
			continue
		}
		allVoters = false
		if !g.Server.CaughtUp(ctx, m) {
			delete(g.caughtUp, m.ID)
			continue
		}
		if g.caughtUp[m.ID].IsZero() {
			g.caughtUp[m.ID] = time.Now()
		}
		if voters >= g.Expect && time.Since(g.caughtUp[m.ID]) < stabilization {
			continue
		}
		g.Logger.Info("promoting a server to voter: it has caught up", "id", m.ID, "address", m.Address)
		m.Voter = true
		if err := g.Server.SetServer(m); err != nil {
			g.Logger.Error("could not change the raft group", "id", m.ID, "error", err)
			return false
		}
		voters++
	}
	return allVoters
}

// standbyTime is longer than the overlap of a rolling update. Servers that run together for longer are meant to stay one
// cluster.
const standbyTime = 10 * time.Minute

// Standby returns the non-voter of a group of two servers that are each set up to run alone. It gets no vote for
// standbyTime, since two voters have no leader when either stops.
func Standby(group []consensus.Server, seen []gossip.Server) (standby consensus.Server, ok bool) {
	if len(group) != 2 {
		return consensus.Server{}, false
	}
	for _, m := range group {
		if !slices.ContainsFunc(seen, func(s gossip.Server) bool { return s.ID == m.ID && s.Sole }) {
			return consensus.Server{}, false
		}
		if !m.Voter {
			standby = m
		}
	}
	return standby, standby.ID != ""
}
