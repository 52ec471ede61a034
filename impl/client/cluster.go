package client

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/fault"
	"tribune/impl/gossip"
	"tribune/impl/internal/clusterid"
	"tribune/impl/internal/request"
)

// clusterState is what ties the agent to one cluster. The ID itself is kept by the gossip pool.
type clusterState struct {
	started  time.Time
	replaced chan struct{} // see Client.Replaced
	alerts   chan struct{} // see Client.Alerts
	asked    chan struct{} // closed after the first attempt at retry_join
	unsaved  chan struct{} // receives when the ID could not be written to the disk
	epoch    atomic.Pointer[epoch]
	settled  atomic.Bool                             // see Client.Settled
	refusal  atomic.Pointer[clusterid.MismatchError] // of the last attempt at retry_join; may be nil

	askedOnce sync.Once

	choosing sync.Mutex // held while the agent's cluster may change
	chosen   bool       // since the start, retry_join or a join has led to the agent's cluster
}

func (s *clusterState) init() {
	s.started = time.Now()
	s.replaced = make(chan struct{}, 1)
	s.alerts = make(chan struct{}, 1)
	s.asked = make(chan struct{})
	s.unsaved = make(chan struct{}, 1)
	s.epoch.Store(newEpoch())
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

// Replaced returns a channel that receives when the agent has moved to another cluster; it must have a single reader.
func (k *Client) Replaced() <-chan struct{} { return k.cluster.replaced }

// Alerts returns a channel that receives when the agent has met another cluster, so that RetryJoin may have a new
// result; it must have a single reader.
func (k *Client) Alerts() <-chan struct{} { return k.cluster.alerts }

// Settled reports whether, in the last RetryJoin, at least half of the addresses led to the agent's cluster and none to
// another. If not, the result may change when a server returns.
func (k *Client) Settled() bool { return k.cluster.settled.Load() }

// RetryJoin joins the cluster to which the addresses of retry_join lead, and returns how many agents it joined. It
// moves the agent there if necessary; see choice.go.
func (k *Client) RetryJoin(ctx context.Context, addresses []string) (int, error) {
	defer k.cluster.askedOnce.Do(func() { close(k.cluster.asked) })
	return k.joinWith(ctx, addresses, fromRetryJoin, k.pool.Join)
}

// Join is RetryJoin for an operator's addresses. If they lead to another cluster, and this agent stays in its own, it
// invites them; see gossip.Pool.Invite.
func (k *Client) Join(ctx context.Context, addresses []string) (int, error) {
	return k.joinWith(ctx, addresses, fromOperator, k.pool.Invite)
}

// joinWith moves the agent to the cluster to which the addresses lead, if that wins the vote, and then calls join.
func (k *Client) joinWith(ctx context.Context, addresses []string, from source,
	join func(context.Context, []string) (int, error)) (int, error) {
	found := k.pool.Survey(ctx, addresses)
	moved := k.follow(ctx, found, from)
	if from == fromRetryJoin {
		k.review(found)
		addresses = k.joinable(found, addresses)
	}
	n, err := join(ctx, addresses)
	if moved {
		signal(k.cluster.replaced)
	}
	return n, err
}

// follow moves the agent to the cluster that choose returns, and reports whether that is another one.
func (k *Client) follow(ctx context.Context, found []gossip.Sighting, from source) (moved bool) {
	k.cluster.choosing.Lock()
	defer k.cluster.choosing.Unlock()
	own := k.pool.Cluster()
	best := k.choose(ctx, found, from)
	if ctx.Err() != nil { // the survey may be incomplete
		return false
	}
	if ours, _ := count(found, best); ours.address != "" {
		k.cluster.chosen = true
	}
	if best == own {
		return false
	}
	if own.Known() {
		k.log.Warn("moving to the cluster to which retry_join or a join leads", "from", own, "to", best)
		defer k.cluster.epoch.Swap(newEpoch()).end()
	}
	k.adopt(best)
	return true
}

// adopt makes id the agent's cluster. The caller holds k.cluster.choosing.
func (k *Client) adopt(id clusterid.ID) {
	k.pool.SetCluster(id)
	if err := k.saveCluster(id); err != nil {
		k.log.Warn("could not save the ID of the cluster, retrying", "every", saveRetryInterval, "error", err)
		signal(k.cluster.unsaved)
	}
	if id.Known() {
		k.log.Info("this agent belongs to a cluster", "cluster", id)
	}
}

// adoptFromServers gives an agent without a cluster the ID of its servers, once they have one.
func (k *Client) adoptFromServers() {
	if k.pool.Cluster() != clusterid.None {
		return // without waiting for the lock, which a survey may hold for seconds
	}
	k.cluster.choosing.Lock()
	defer k.cluster.choosing.Unlock()
	if id := k.pool.ClusterOf(k.config.Datacenter); id != k.pool.Cluster() {
		k.adopt(id)
	}
}

// review records how clearly retry_join leads to the agent's cluster, and warns if it also leads to another.
func (k *Client) review(found []gossip.Sighting) {
	own := k.pool.Cluster()
	ours, rival := count(found, own)
	contested := own.Conflicts(rival.cluster)
	k.cluster.settled.Store(!contested && 2*(ours.servers+ours.clients) >= len(found) && ours.address != "")
	if !contested {
		k.cluster.refusal.Store(nil)
		return
	}
	refusal := &clusterid.MismatchError{Agent: "the agent at " + rival.address, Got: rival.cluster, Want: own}
	k.cluster.refusal.Store(refusal)
	k.log.Warn("retry_join leads to another cluster too; this agent follows the one with the most servers, and will look again",
		"error", refusal)
}

// joinable returns the addresses that lead to the agent's cluster, or to servers that have none yet. If there are no
// such addresses it returns all, so that the error of the join names the causes.
func (k *Client) joinable(found []gossip.Sighting, all []string) []string {
	var targets []string
	for _, s := range found {
		if s.Leads() && (s.Cluster == k.pool.Cluster() || s.Cluster == clusterid.None) {
			targets = append(targets, s.Address)
		}
	}
	if len(targets) == 0 {
		return all
	}
	return targets
}

// watchStrangers reacts to agents of other clusters, until the client closes.
func (k *Client) watchStrangers() {
	for {
		select {
		case <-k.ctx.Done():
			return
		case stranger := <-k.pool.Strangers():
			if !stranger.Invites {
				signal(k.cluster.alerts)
				continue
			}
			if _, err := k.joinWith(k.ctx, []string{stranger.Address}, fromOperator, k.pool.Join); err != nil {
				k.log.Warn("not following a join that an operator ran at another agent", "error", err)
			}
		}
	}
}

// errNoServers returns the error of a request for which the agent has no server.
func (k *Client) errNoServers() error {
	if refusal := k.cluster.refusal.Load(); refusal != nil {
		return fault.New(fault.Unavailable, "%s: %w", textNoServers, refusal)
	}
	return fault.New(fault.Unavailable, textNoServers)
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
