package client

import (
	"context"
	"slices"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/wakeup"
	"tribune/impl/gossip"
)

// Between the attempts at retry_join, which may query DNS or a cloud's API, the agent looks by itself with the addresses
// that it has. A look transfers member lists, so an agent with servers looks only if another cluster has made contact.

const (
	// watchInterval is the least time between two such looks. It grows with the pool, up to maxWatchInterval.
	watchInterval    = 2 * time.Second
	watchPerMember   = 10 * time.Millisecond
	maxWatchInterval = 10 * time.Second
	// quietInterval is the time between two looks if nothing is about to change.
	quietInterval = 30 * time.Second
	// surveyTimeout keeps addresses that do not respond from delaying the decision about the others.
	surveyTimeout = 3 * time.Second
)

// watcher is the state of watchCluster.
type watcher struct {
	*Client
	contacts []string       // gossip addresses of the strangers that the next look must ask
	met      []clusterid.ID // the clusters of the recent strangers
	lastNews time.Time      // when one was added to met
	lastLook time.Time
}

// watchCluster reacts to strangers and to a lack of servers, until the agent leaves or closes.
func (k *Client) watchCluster() {
	w := watcher{Client: k}
	tick := time.NewTimer(watchInterval)
	defer tick.Stop()
	for {
		select {
		case <-k.member.Done():
			return
		case stranger := <-k.pool.Strangers():
			w.meet(stranger)
		case <-tick.C:
			if targets := w.lookIfDue(); len(targets) > 0 {
				if _, err := k.pool.Join(k.member, targets); err != nil {
					k.log.Debug("could not join the cluster", "error", err)
				}
			}
			k.announceMove()
			tick.Reset(min(watchInterval+time.Duration(k.pool.Size())*watchPerMember, maxWatchInterval))
		}
	}
}

func (w *watcher) meet(stranger gossip.Stranger) {
	if stranger.Invites {
		if _, err := w.joinForOperator(w.member, []string{stranger.Address}, w.pool.Join); err != nil {
			w.log.Warn("not following a join that an operator ran at another agent", "error", err)
		}
		return
	}
	wakeup.Send(w.cluster.alerts)
	if stranger.Address == "" {
		return
	}
	if !slices.Contains(w.met, stranger.Cluster) {
		w.met = remember(w.met, stranger.Cluster)
		w.lastNews = time.Now()
	}
	w.contacts = remember(w.contacts, stranger.Address)
}

// lookIfDue looks if that may have a new result, and returns the addresses that the agent should join then.
func (w *watcher) lookIfDue() []string {
	s := &w.cluster
	s.choosing.Lock()
	defer s.choosing.Unlock()
	if w.member.Err() != nil {
		return nil
	}
	w.noteServers()
	w.save()
	if !w.HasServers() {
		s.outage.observe(false, time.Now())
		w.meetUnusableServers()
	}
	inDoubt := !w.HasServers() || s.leaderless.Load() || len(w.contacts) > 0 || w.isPending()
	isUrgent := w.lastNews.After(w.lastLook) || w.isPending()
	if !inDoubt || !isUrgent && time.Since(w.lastLook) < quietInterval {
		return nil
	}

	before := s.Cluster
	s.leaderless.Store(false)
	w.lastLook = time.Now()
	targets := w.look(w.member, w.survey())
	if !w.isPending() {
		w.contacts = nil
	}
	if s.Cluster != before {
		w.met = nil
	}
	if s.Cluster == before && w.HasServers() {
		return nil
	}
	return targets
}

// isPending reports whether the agent may be about to move: its cluster is down, and it knows of another. That one may be
// electing its leader, or outageGrace may not have passed. The caller holds w.cluster.choosing.
func (w *watcher) isPending() bool {
	s := &w.cluster
	now := time.Now()
	knowsAnother := len(w.contacts) > 0 || s.refusal.Load() != nil
	isRecent := min(now.Sub(w.lastNews), s.outage.duration(now)) < 2*outageGrace
	return s.outage.lasts(now) && knowsAnother && isRecent
}

// meetUnusableServers treats the live servers in gossip that the agent cannot use as strangers. Gossip admits those in
// development mode, and those of releases without IDs.
func (w *watcher) meetUnusableServers() {
	for _, server := range w.pool.Servers(w.config.Datacenter) {
		if server.Status == gossip.StatusAlive && !w.mayUse(server) {
			w.meet(gossip.Stranger{Cluster: server.Cluster, Address: server.Gossip})
		}
	}
}

// survey asks all addresses that the agent knows.
func (w *watcher) survey() leads {
	s := &w.cluster
	ask := func(addresses []string) []gossip.Sighting {
		ctx, cancel := context.WithTimeout(w.member, surveyTimeout)
		defer cancel()
		return w.pool.Survey(ctx, addresses)
	}
	named := slices.Concat(s.retryAddresses, s.JoinAddresses)
	isNamed := func(address string) bool { return slices.Contains(named, address) }
	l := leads{named: ask(named)}
	l.others = ask(slices.DeleteFunc(slices.Concat(w.contacts, s.ServerAddresses), isNamed))
	// If retry_join names the agent itself, the operator expects the cluster to come to it.
	if s.isSeed && len(clustersOf(l.named)) == 0 {
		return leads{named: l.others, byContact: true}
	}
	return l
}

// noteNoLeader reacts to a server that knows no leader. If most servers have failed, that is no mere election, and the
// agent's addresses may lead to their replacement.
func (k *Client) noteNoLeader() {
	if k.cluster.mostFailed.Load() {
		k.cluster.leaderless.Store(true)
		wakeup.Send(k.cluster.alerts)
	}
}

// noteServers remembers the servers that gossip lists. While none is alive it keeps the last, which may be
// restarting. The caller holds k.cluster.choosing.
func (k *Client) noteServers() {
	if listed := k.cluster.listed.Swap(nil); listed != nil && listed.cluster == k.cluster.Cluster {
		k.cluster.ServerAddresses = listed.addresses
		k.cluster.Era = max(k.cluster.Era, listed.era)
	}
}

// listedServers are the gossip addresses of a cluster's servers that are alive or have failed.
type listedServers struct {
	cluster   clusterid.ID
	era       uint64
	addresses []string
}
