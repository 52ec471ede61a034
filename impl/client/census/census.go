// Package census finds out which clusters run, for an agent that must choose one.
//
// Gossip alone cannot tell: agents list servers that are gone, and a server runs with or without a majority. So a census
// asks each server that the agents list. It needs only requests that all releases serve, and changes nothing.
package census

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/clusterid"
	"tribune/impl/gossip"
	"tribune/impl/pki/tlsconfig"
	"tribune/impl/request"
	"tribune/impl/rpc"
)

// timeout is how long a server may take to respond on each of its two ports.
const timeout = 3 * time.Second

// A Cluster is one of which a server with a raft group runs.
type Cluster struct {
	ID      clusterid.ID // clusterid.None if it has none yet, or runs a release without IDs
	Era     uint64       // see gossip.Server.Era
	Servers []string     // gossip addresses of the servers that have responded
	// Works is set unless each of them has said that it knows no leader. A server that responds only to gossip may have
	// one: a firewall or an outdated certificate can keep this agent from asking.
	Works bool
	// Err is the error of a server that has responded only to gossip.
	Err error
}

// A Result lists clusters. Those that work come first, then those with more servers, then those of a later era.
type Result []Cluster

// Find returns the cluster with an ID. It has no servers if it does not run.
func (r Result) Find(id clusterid.ID) Cluster {
	for _, c := range r {
		if c.ID == id {
			return c
		}
	}
	return Cluster{ID: id}
}

// A Taker takes censuses for an agent.
type Taker struct {
	Pool       *gossip.Pool
	TLS        *tlsconfig.Store // nil: no TLS
	Datacenter string
}

// Take asks the servers of the sightings, and those at further gossip addresses. Clusters of equal rank keep that order.
func (t Taker) Take(ctx context.Context, found []gossip.Sighting, further []string) Result {
	var addresses []string
	for _, sighting := range found {
		for _, server := range sighting.Servers {
			addresses = append(addresses, server.Gossip)
		}
	}
	addresses = append(addresses, further...)

	client := rpc.NewTLSClient(t.TLS, t.Datacenter) // the agent's own names its cluster, which others refuse
	defer client.Close()
	responses := make([]Cluster, len(addresses))
	var wg sync.WaitGroup
	for i, address := range addresses {
		if slices.Index(addresses, address) == i {
			wg.Go(func() { responses[i] = t.ask(ctx, client, address) })
		}
	}
	wg.Wait()
	return merge(responses)
}

// ask returns the cluster of the server at a gossip address, with that server alone. If there is no server with a raft
// group, the result has none.
func (t Taker) ask(ctx context.Context, client *rpc.Client, address string) Cluster {
	id, server, ok := t.identify(ctx, address)
	if !ok {
		return Cluster{}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	group, err := rpc.Call[[]string](ctx, client, server.Address, request.RaftPeers().Name, api.QueryOptions{})
	if err == nil && len(group) == 0 {
		return Cluster{}
	}
	leader, err := rpc.Call[string](ctx, client, server.Address, request.RaftLeader().Name, api.QueryOptions{})
	return Cluster{ID: id, Era: server.Era, Servers: []string{address}, Works: err != nil || leader != "", Err: err}
}

// identify returns the server that responds at a gossip address, and its cluster.
func (t Taker) identify(ctx context.Context, address string) (id clusterid.ID, server gossip.Server, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, sighting := range t.Pool.Survey(ctx, []string{address}) {
		for _, server := range sighting.Servers {
			if server.Gossip == address {
				return sighting.Cluster, server, true
			}
		}
	}
	return clusterid.None, gossip.Server{}, false
}

// merge combines the responses of each cluster's servers, and ranks the clusters.
func merge(responses []Cluster) Result {
	var all Result
	for _, r := range responses {
		i := slices.IndexFunc(all, func(c Cluster) bool { return c.ID == r.ID })
		switch {
		case len(r.Servers) == 0:
		case i < 0:
			all = append(all, r)
		default:
			all[i].Servers = append(all[i].Servers, r.Servers...)
			all[i].Works = all[i].Works || r.Works
			all[i].Era = max(all[i].Era, r.Era)
			all[i].Err = cmp.Or(all[i].Err, r.Err)
		}
	}
	slices.SortStableFunc(all, func(a, b Cluster) int {
		switch {
		case a.Works == b.Works:
			return cmp.Or(cmp.Compare(len(b.Servers), len(a.Servers)), cmp.Compare(b.Era, a.Era))
		case a.Works:
			return -1
		}
		return 1
	})
	return all
}
