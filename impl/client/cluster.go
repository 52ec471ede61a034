package client

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/impl/internal/clusterid"
	"tribune/impl/internal/request"
	"tribune/impl/rpc"
)

// A client agent belongs to the first cluster whose servers it sees, and uses no others. It moves only to a cluster that
// replaces its own: see affiliation.mayBeReplacedBy.

const (
	probeTimeout = 2 * time.Second  // for the servers to show that they have not been replaced
	saveInterval = 10 * time.Minute // between writes of the affiliation for the sake of its Contact
)

// clusterState connects followCluster with the rest of the client.
type clusterState struct {
	serversChanged chan struct{}
	replaced       chan struct{}             // see Client.Replaced
	contact        atomic.Pointer[time.Time] // of the last response of a server; may be nil
	left           atomic.Bool
	epoch          atomic.Pointer[epoch]
}

// An epoch is the time in which the agent belongs to one cluster.
type epoch struct {
	ctx context.Context
	end context.CancelFunc
}

func newEpoch() *epoch {
	ctx, end := context.WithCancel(context.Background())
	return &epoch{ctx, end}
}

// Replaced returns a channel that receives when the agent has moved to a cluster that replaces its former one; it must
// have a single reader.
func (k *Client) Replaced() <-chan struct{} { return k.cluster.replaced }

// followCluster keeps the agent's affiliation up to date, until the client closes.
func (k *Client) followCluster(a affiliation) {
	tick := time.NewTicker(saveInterval)
	defer tick.Stop()
	for closed := false; !closed; {
		changed := true
		select {
		case <-k.ctx.Done():
			closed = true
		case <-tick.C:
		case <-k.cluster.serversChanged:
			changed = k.recordServers(&a)
		case stranger := <-k.pool.Strangers():
			changed = k.consider(&a, stranger)
		}
		if !changed || a.Cluster == clusterid.None {
			continue
		}
		k.recordContact(&a)
		a.Left = k.cluster.left.Load()
		if err := a.save(k.config); err != nil {
			k.log.Warn("could not save the ID of the cluster", "error", err)
		}
	}
}

func (k *Client) recordContact(a *affiliation) {
	if last := k.cluster.contact.Load(); last != nil {
		a.Contact = *last
	}
}

// recordServers notes the servers in gossip, and their cluster if the agent has none. It reports whether a should be saved.
func (k *Client) recordServers(a *affiliation) (changed bool) {
	if a.Cluster == clusterid.None {
		id := k.pool.ClusterOf(k.config.Datacenter)
		if id == clusterid.None {
			return false
		}
		k.adopt(a, id)
	}
	var addresses []string
	for _, s := range k.pool.Servers(k.config.Datacenter) {
		if s.Identifies {
			addresses = append(addresses, s.Address)
		}
	}
	if len(addresses) == 0 {
		return false
	}
	changed = !slices.Equal(addresses, a.Servers)
	a.Servers = addresses
	return changed || !k.HasServers() // the time of the last contact matters from now on
}

func (k *Client) adopt(a *affiliation, id clusterid.ID) {
	a.Previous = a.Cluster
	a.Cluster = id
	a.Servers = nil
	k.cluster.contact.Store(new(time.Now()))
	k.pool.SetCluster(id)
	k.log.Info("this agent belongs to a cluster", "cluster", id)
}

// consider moves the agent to a stranger's cluster if that replaces its own. It reports whether a should be saved.
func (k *Client) consider(a *affiliation, stranger gossip.Stranger) (changed bool) {
	k.recordContact(a)
	if a.Cluster == clusterid.None || !a.mayBeReplacedBy(stranger.Cluster) {
		return false
	}
	if k.anyResponds(a.Servers) || k.ctx.Err() != nil {
		return true
	}
	k.log.Warn("no server of this agent's cluster responds; moving to the cluster that replaces it",
		"from", a.Cluster, "to", stranger.Cluster, "server", stranger.Address)
	k.adopt(a, stranger.Cluster)
	k.cluster.epoch.Swap(newEpoch()).end()
	if _, err := k.pool.Join(k.ctx, []string{stranger.Address}); err != nil {
		k.log.Warn("could not join the new cluster", "error", err)
	}
	signal(k.cluster.replaced)
	return true
}

// anyResponds reports whether a server of the agent's cluster responds at one of the addresses.
func (k *Client) anyResponds(addresses []string) bool {
	// The connections of k.rpc are closed unless gossip lists their server as alive.
	probes := rpc.NewTLSClient(k.config.TLS, k.config.Datacenter).ForCluster(k.pool.Cluster)
	defer probes.Close()
	ctx, cancel := context.WithTimeout(k.ctx, probeTimeout)
	defer cancel()
	var responded atomic.Bool
	var wg sync.WaitGroup
	for _, address := range addresses {
		wg.Go(func() {
			if _, err := rpc.Call[string](ctx, probes, address, request.RaftLeader().Name, api.QueryOptions{}); err == nil {
				k.cluster.contact.Store(new(time.Now()))
				responded.Store(true)
				cancel()
			}
		})
	}
	wg.Wait()
	return responded.Load()
}

// sendInEpoch is like sendWithRetries, but a blocking query returns as soon as the agent has moved to another cluster,
// where its index means nothing.
func (k *Client) sendInEpoch(ctx context.Context, c *request.Call) error {
	if c.Query == nil || c.Query.MinQueryIndex == 0 {
		return k.sendWithRetries(ctx, c)
	}
	current := k.cluster.epoch.Load()
	epochCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(current.ctx, cancel)()
	err := k.sendWithRetries(epochCtx, c)
	if err == nil || current.ctx.Err() == nil {
		return err
	}
	c.Query.MinQueryIndex = 0
	return k.sendWithRetries(ctx, c)
}

// signal wakes the reader of a channel with a buffer of one, without waiting for it.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
