package client

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/fault"
	"tribune/impl/gossip"
	"tribune/impl/request"
)

// clusterState is what ties the agent to one cluster.
type clusterState struct {
	started     time.Time
	replaced    chan struct{} // see Client.Replaced
	alerts      chan struct{} // see Client.Alerts
	asked       chan struct{} // closed after the first attempt at retry_join
	askedOnce   sync.Once
	epoch       atomic.Pointer[epoch]
	settled     atomic.Bool                             // see Client.Settled
	mostFailed  atomic.Bool                             // gossip lists at least half of the servers as failed
	leaderless  atomic.Bool                             // see noteNoLeader; the next look resets it
	unannounced atomic.Bool                             // the agent has moved, and not signaled replaced yet
	refusal     atomic.Pointer[clusterid.MismatchError] // of the last look; may be nil
	listed      atomic.Pointer[listedServers]           // news for noteServers; may be nil

	refusalWarnings, saveWarnings rate.Sometimes

	choosing sync.Mutex // guards the rest; a look holds it for seconds
	affiliation
	saved          []byte   // what the disk has of it
	retryAddresses []string // the gossip addresses to which retry_join has resolved last
	isSeed         bool     // the agent's own is among them, so others find the cluster through it
	outage         outage
}

func (s *clusterState) init(a affiliation) {
	s.affiliation = a
	s.saved, _ = json.Marshal(a) // after an error the first save writes
	s.started = time.Now()
	s.replaced = make(chan struct{}, 1)
	s.alerts = make(chan struct{}, 1)
	s.asked = make(chan struct{})
	s.refusalWarnings.Interval = time.Minute
	s.saveWarnings.Interval = time.Minute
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

// Alerts returns a channel that receives when the agent has met another cluster or its own is down, so that RetryJoin
// may have a new result; it must have a single reader.
func (k *Client) Alerts() <-chan struct{} { return k.cluster.alerts }

// Settled reports whether, in the last RetryJoin, at least half of the addresses led to the agent's cluster and none to
// another. If not, the result may change when a server returns.
func (k *Client) Settled() bool { return k.cluster.settled.Load() }

// RetryJoin joins the agent's cluster, given the addresses of retry_join, and returns how many agents it joined. It first
// moves the agent if choice.go says so.
func (k *Client) RetryJoin(ctx context.Context, addresses []string) (int, error) {
	s := &k.cluster
	defer s.askedOnce.Do(func() { close(s.asked) })
	defer k.announceMove()
	resolved, _ := k.pool.Resolve(ctx, addresses) // Join reports the error
	found := k.pool.Survey(ctx, resolved)

	s.choosing.Lock()
	s.retryAddresses = resolved // even if the lookup has failed: the old addresses may have gone to others
	if len(resolved) > 0 {
		s.isSeed = slices.Contains(resolved, k.config.LANAdvertise.String())
	}
	targets := k.look(ctx, leads{named: found})
	s.settled.Store(leadsClearlyTo(s.Cluster, found))
	s.choosing.Unlock()

	if len(targets) == 0 {
		targets = addresses // so that the error of the join names the causes
	}
	return k.pool.Join(ctx, targets)
}

// leadsClearlyTo reports whether at least half of the addresses lead to a cluster, and none to another.
func leadsClearlyTo(own clusterid.ID, found []gossip.Sighting) bool {
	n := 0
	for _, s := range found {
		if s.Leads() && s.Cluster == own {
			n++
		}
	}
	return n > 0 && 2*n >= len(found) && !slices.ContainsFunc(clustersOf(found), own.Conflicts)
}

// Join is RetryJoin for an operator's addresses, which the agent remembers if it succeeds. If they lead to another
// cluster, and this agent stays in its own, it invites them; see gossip.Pool.Invite.
func (k *Client) Join(ctx context.Context, addresses []string) (int, error) {
	return k.joinForOperator(ctx, addresses, k.pool.Invite)
}

func (k *Client) joinForOperator(ctx context.Context, addresses []string,
	join func(context.Context, []string) (int, error)) (int, error) {
	s := &k.cluster
	defer k.announceMove()
	found := k.pool.Survey(ctx, addresses)

	s.choosing.Lock()
	k.look(ctx, leads{named: found, byOperator: true})
	if slices.Contains(clustersOf(found), s.Cluster) {
		s.JoinAddresses = remember(s.JoinAddresses, addresses...)
		k.save()
	}
	s.choosing.Unlock()

	return join(ctx, addresses)
}

// adoptFromServers gives an agent without a cluster the ID of its servers, once they have one.
func (k *Client) adoptFromServers() {
	if k.pool.Cluster() != clusterid.None || k.pool.ClusterOf(k.config.Datacenter) == clusterid.None {
		return // without waiting for the lock
	}
	k.cluster.choosing.Lock()
	defer k.cluster.choosing.Unlock()
	k.move(k.pool.ClusterOf(k.config.Datacenter), hadNone)
	k.save()
}

// leaveCluster ends the agent's looks. If nothing leads back at its next start, it forgets its cluster, so that any may
// take it.
func (k *Client) leaveCluster() {
	k.endMembership()
	if len(k.config.RetryJoin) > 0 || k.config.Gossip.Rejoin {
		return
	}
	s := &k.cluster
	s.choosing.Lock()
	defer s.choosing.Unlock()
	s.affiliation = affiliation{Datacenter: s.Datacenter}
	k.save()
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
