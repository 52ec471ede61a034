package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	"tribune/impl/gossip"
	"tribune/impl/internal/clusterid"
)

// A client agent belongs to the cluster to which retry_join, or an operator's join, leads. If the addresses lead to
// several clusters, each server there is a vote for its own, and the agent stays where it is in a tie.
//
// Once these addresses have led to the agent's cluster, its other servers vote too. Otherwise one reinstalled machine would
// empty a working cluster whose agents list only that machine in retry_join.

// outageGrace is how long a server of the agent's cluster keeps its vote after it has failed. A partition or a restart
// must not hand the agent to a cluster that has taken over one of the addresses.
const outageGrace = 30 * time.Second

// A source says who has provided the addresses to join.
type source int

const (
	fromRetryJoin source = iota
	fromOperator         // who has seen that the servers are down, so they get no outageGrace
)

// votes counts the addresses that lead to a cluster.
type votes struct {
	cluster clusterid.ID
	address string // the first of them
	servers int
	clients int // client agents decide only between clusters with equally many servers
}

func (v *votes) add(s gossip.Sighting) {
	v.address = cmp.Or(v.address, s.Address)
	if s.IsServer {
		v.servers++
	} else {
		v.clients++
	}
}

func (v votes) beats(other votes) bool {
	return cmp.Or(cmp.Compare(v.servers, other.servers), cmp.Compare(v.clients, other.clients)) > 0
}

// count returns the votes for the cluster own, and for the best of the others. Of equal others, the first one is best.
// rival.address is empty if there is no other.
func count(found []gossip.Sighting, own clusterid.ID) (ours, rival votes) {
	var all []votes
	for _, s := range found {
		if !s.Leads() {
			continue
		}
		i := slices.IndexFunc(all, func(v votes) bool { return v.cluster == s.Cluster })
		if i < 0 {
			i = len(all)
			all = append(all, votes{cluster: s.Cluster})
		}
		all[i].add(s)
	}
	for _, v := range all {
		switch {
		case v.cluster == own:
			ours = v
		case v.beats(rival):
			rival = v
		}
	}
	return ours, rival
}

// choose returns the cluster to which the agent should belong, given what its addresses lead to. The caller holds
// k.cluster.choosing.
func (k *Client) choose(ctx context.Context, found []gossip.Sighting, from source) clusterid.ID {
	own := k.pool.Cluster()
	ours, rival := count(found, own)
	if !rival.beats(ours) {
		return own
	}
	switch {
	case k.cluster.chosen || from == fromOperator:
		ours.servers += k.otherVotes(ctx, found, from)
	case own.Known() && time.Since(k.cluster.started) < outageGrace:
		// Just after its start the agent knows no servers, so any address that leads nowhere may be one.
		for _, s := range found {
			if !s.Leads() {
				ours.servers++
			}
		}
	}
	if !rival.beats(ours) {
		return own
	}
	return rival.cluster
}

// otherVotes returns the votes of the servers of the agent's cluster that count has not seen.
func (k *Client) otherVotes(ctx context.Context, found []gossip.Sighting, from source) (n int) {
	uncounted := slices.DeleteFunc(k.pool.RecentServers(outageGrace), func(address string) bool {
		return slices.ContainsFunc(found, func(s gossip.Sighting) bool { return s.Address == address && s.Leads() })
	})
	for _, s := range k.pool.Survey(ctx, uncounted) {
		responds := s.Leads() && s.IsServer && s.Cluster == k.pool.Cluster()
		mayReturn := !s.Leads() && from == fromRetryJoin
		if responds || mayReturn {
			n++
		}
	}
	return n
}
