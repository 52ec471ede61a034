package client

import (
	"context"
	"slices"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/wakeup"
	"tribune/impl/client/census"
	"tribune/impl/gossip"
)

// A look asks addresses for their clusters, and moves the agent if choice.go says so.

// leads is what a look has found at the addresses that the agent knows.
type leads struct {
	named      []gossip.Sighting // those of retry_join, and of an operator's joins
	others     []gossip.Sighting // those of the remembered servers, and of the strangers that have made contact
	byOperator bool              // named has only the addresses of a join that an operator runs now
	byContact  bool              // named has the others, since the agent has no addresses of its own
}

func (l leads) all() []gossip.Sighting { return slices.Concat(l.named, l.others) }

// clustersOf returns the clusters to which sightings lead, each once.
func clustersOf(found []gossip.Sighting) (ids []clusterid.ID) {
	for _, s := range found {
		if s.Leads() && !slices.Contains(ids, s.Cluster) {
			ids = append(ids, s.Cluster)
		}
	}
	return ids
}

// look decides on the agent's cluster, and returns the addresses that lead there. The caller holds k.cluster.choosing,
// and calls k.announceMove once it has joined them.
func (k *Client) look(ctx context.Context, l leads) (targets []string) {
	s := &k.cluster
	defer k.save()
	named := clustersOf(l.named)
	isForeign := func(id clusterid.ID) bool { return id != s.Cluster }
	isNew := s.Cluster == clusterid.Undecided || s.Cluster == clusterid.None && !k.HasServers()
	switch {
	case !slices.ContainsFunc(clustersOf(l.all()), isForeign):
		s.refusal.Store(nil)
	case isNew && len(named) == 1:
		k.move(named[0], hadNone) // the common start needs no census
	default:
		targets = k.decide(ctx, l)
	}
	if slices.Contains(named, s.Cluster) {
		s.RetryJoinSum = k.config.retryJoinSum()
	}
	for _, sighting := range l.named {
		// Servers without an ID may be about to get this cluster's, or need this agent to find it.
		fits := sighting.Cluster == s.Cluster || sighting.Cluster == clusterid.None
		if sighting.Leads() && fits && !slices.Contains(targets, sighting.Address) {
			targets = append(targets, sighting.Address)
		}
	}
	for _, sighting := range l.others {
		if sighting.Leads() && sighting.Cluster == s.Cluster && len(targets) == 0 {
			targets = append(targets, sighting.Address)
		}
	}
	return targets
}

// decide is the part of a look that has found another cluster. It returns the running servers of the agent's cluster if
// the agent needs to join them.
func (k *Client) decide(ctx context.Context, l leads) (servers []string) {
	s := &k.cluster
	k.noteServers()
	taker := census.Taker{Pool: k.pool, TLS: k.config.TLS, Datacenter: k.config.Datacenter}
	running := taker.Take(ctx, l.all(), s.ServerAddresses)
	if ctx.Err() != nil { // the census may be incomplete
		return nil
	}
	own := running.Find(s.Cluster)
	s.Era = max(s.Era, own.Era)
	s.outage.observe(own.Works, time.Now())
	for _, other := range running {
		if own.Works && own.ID.Related(other.ID) {
			s.Branches = remember(s.Branches, other.ID)
		}
	}
	id, why := situation{
		affiliation: s.affiliation, running: running, named: clustersOf(l.named),
		redirected: k.isRedirected(l), byOperator: l.byOperator, downFor: s.outage.duration(time.Now()),
	}.choose()
	if why == "" {
		k.noteRefusal(l.named)
	}
	k.move(id, why)
	if why == "" && k.HasServers() {
		return nil
	}
	// Gossip may list these servers only later, as when one has taken the name of a failed member.
	servers = running.Find(id).Servers
	s.ServerAddresses = remember(s.ServerAddresses, servers...)
	return servers
}

// isRedirected reports whether retry_join has been changed, and no longer leads to the agent's cluster.
func (k *Client) isRedirected(l leads) bool {
	s := &k.cluster
	isChanged := s.Cluster.Known() && s.RetryJoinSum != k.config.retryJoinSum()
	if !isChanged || l.byOperator || l.byContact || slices.Contains(clustersOf(l.named), s.Cluster) {
		return false
	}
	// After a power failure, a server of the agent's cluster may be about to start at an address that leads nowhere.
	leadsNowhere := func(s gossip.Sighting) bool { return !s.Leads() }
	return !slices.ContainsFunc(l.named, leadsNowhere) || time.Since(s.started) >= outageGrace
}

// noteRefusal logs that the agent does not follow its addresses to another cluster, and keeps that for its errors.
func (k *Client) noteRefusal(named []gossip.Sighting) {
	s := &k.cluster
	i := slices.IndexFunc(named, func(other gossip.Sighting) bool { return other.Leads() && s.Cluster.Conflicts(other.Cluster) })
	if i < 0 {
		s.refusal.Store(nil)
		return
	}
	refusal := &clusterid.MismatchError{Agent: "the agent at " + named[i].Address, Got: named[i].Cluster, Want: s.Cluster}
	s.refusal.Store(refusal)
	s.refusalWarnings.Do(func() {
		k.log.Warn("retry_join or a join leads to another cluster; this agent goes there only if its own stays down",
			"error", refusal)
	})
}

// move makes id the agent's cluster. The caller holds k.cluster.choosing.
func (k *Client) move(id clusterid.ID, why reason) {
	s := &k.cluster
	if id == s.Cluster {
		return
	}
	if s.Cluster.Known() {
		k.log.Warn("this agent moves to another cluster", "from", s.Cluster, "to", id, "reason", why)
		defer s.epoch.Swap(newEpoch()).end()
	}
	s.affiliation = s.moved(id, why)
	s.RetryJoinSum = k.config.retryJoinSum()
	s.outage = outage{}
	s.refusal.Store(nil)
	s.unannounced.Store(true)
	k.pool.SetCluster(id)
	if id.Known() {
		k.log.Info("this agent belongs to a cluster", "cluster", id)
	}
}

// announceMove signals Replaced if the agent has moved since the last call.
func (k *Client) announceMove() {
	if k.cluster.unannounced.Swap(false) {
		wakeup.Send(k.cluster.replaced)
	}
}

// An outage is a time in which the agent has found its cluster down again and again. The zero value is none.
type outage struct{ first, last time.Time }

// maxOutageGap is the longest time between two observations of one outage. After a longer one, as when the agent was
// paused, the cluster may have worked in between.
const maxOutageGap = 25 * time.Second

func (o *outage) observe(works bool, now time.Time) {
	switch {
	case works:
		*o = outage{}
	case o.lasts(now):
		o.last = now
	default:
		*o = outage{now, now}
	}
}

func (o outage) lasts(now time.Time) bool { return now.Sub(o.last) <= maxOutageGap }

func (o outage) duration(now time.Time) time.Duration {
	if !o.lasts(now) {
		return 0
	}
	return o.last.Sub(o.first)
}
