package server

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/gossip"
)

const (
	statusTimeout          = 5 * time.Second // timeout of a request for another server's group, term or log position
	bootstrapRetryInterval = time.Second     // pause between attempts
)

// tryBootstrap creates the first raft group if the expected servers are present. It reports whether the
// decision is final: this server has a group, or must not create one.
//
// The algorithm is based on Consul's. Once the expected number of servers see each other, and all of them
// report that they have no group, each writes the same first configuration. If one server already
// has a group, its leader will add the rest. If that group disappears first, they go on.
func (s *Server) tryBootstrap() (done bool) {
	if s.Raft().HadState() || s.config.BootstrapExpect == 0 && !s.config.Bootstrap {
		return true
	}
	if servers, err := s.Raft().Servers(); err == nil && len(servers) > 0 {
		return true // a leader has added this server to its group
	}
	if s.founding.joins.Load() {
		return false
	}
	expect := s.config.BootstrapExpect
	if s.config.Bootstrap {
		expect = 1
	}
	group, others, conflict := initialVoters(s.servers(), s.Raft().ID(), expect)
	if conflict != "" {
		s.log.Error("cannot bootstrap yet: a server has a different bootstrap_expect", "server", conflict, "ours", expect)
		return false
	}
	if len(group) < expect {
		return false
	}
	for _, other := range others {
		if s.mayHaveCluster(other) {
			return false
		}
	}
	if !slices.ContainsFunc(group, func(m consensus.Server) bool { return m.ID == s.Raft().ID() }) {
		return false // more servers than expected: the initial voters bootstrap, and add this one
	}
	return s.createGroup(group)
}

// whyNoGroup tells the operator what a server without a raft group waits for.
func (s *Server) whyNoGroup() string {
	expect := s.config.BootstrapExpect
	if s.config.Bootstrap {
		expect = 1
	}
	if s.config.isSole() && !isClosed(s.founding.asked) {
		return "this server does not know yet whether its retry_join leads to a cluster; it waits for lookups that fail"
	}
	if s.founding.joins.Load() {
		return "this server waits to be added to the cluster to which its retry_join leads; that cluster needs a leader"
	}
	if expect == 0 {
		return "this server waits to be added to a cluster; join it to one, or set bootstrap_expect to start a new one"
	}
	group, _, conflict := initialVoters(s.servers(), s.Raft().ID(), expect)
	switch {
	case !s.config.isSole() && s.pool.ClusterOf(s.config.Datacenter).Known():
		return "a raft group exists already, and this server waits to be added to it; that group needs a leader"
	case conflict != "":
		return fmt.Sprintf("bootstrap_expect is %d here, but not on %s; give all servers the same value", expect, conflict)
	case len(group) < expect:
		return fmt.Sprintf("bootstrap_expect is %d, and this server sees %d, itself included; start the others, "+
			"and check retry_join", expect, len(group))
	}
	return fmt.Sprintf("the %d servers of bootstrap_expect have joined, but this one is in no raft group yet; "+
		"check that they reach each other's server ports", expect)
}

// initialVoters returns the members of the first group: up to expect live servers. It prefers those with bootstrap_expect,
// since only they create a group, and then the lowest IDs, so that servers with the same view make the same choice.
//
// The group must not simply have all servers. Servers with different views write different first entries, which raft
// takes for equal. A leader that has to add the remaining servers replaces them all by one configuration.
//
// As others, it returns all live servers except self; they must be asked whether a group already exists. If one of them has
// a different, nonzero bootstrap_expect, it returns only that server's name, as conflict. If expect is 1, it ignores
// all other servers.
func initialVoters(seen []gossip.Server, self string, expect int) (group []consensus.Server, others []gossip.Server,
	conflict string) {
	seen = slices.SortedFunc(slices.Values(seen), func(a, b gossip.Server) int {
		return cmp.Or(cmp.Compare(b.Expect, a.Expect), cmp.Compare(a.ID, b.ID))
	})
	if expect == 1 {
		seen = slices.DeleteFunc(seen, func(s gossip.Server) bool { return s.ID != self })
	}
	for _, s := range seen {
		if s.Status != gossip.StatusAlive {
			continue
		}
		if s.Expect != 0 && s.Expect != expect && s.ID != self {
			return nil, nil, s.Name
		}
		group = append(group, consensus.Server{ID: s.ID, Address: s.Address, Voter: true})
		if s.ID != self {
			others = append(others, s)
		}
	}
	return group[:min(len(group), max(expect, 1))], others, ""
}

// mayHaveCluster reports whether another server has a raft group, waits for one that runs, or does not respond.
func (s *Server) mayHaveCluster(other gossip.Server) bool {
	if other.Cluster.Known() {
		return true
	}
	group, err := dutyServer{s}.GroupOf(s.ctx, other.Address)
	if err != nil {
		s.log.Warn("cannot bootstrap yet: the request to a server failed", "server", other.Name, "error", err)
	}
	return err != nil || len(group) > 0
}

func (s *Server) createGroup(group []consensus.Server) (done bool) {
	s.founding.deciding.Lock()
	defer s.founding.deciding.Unlock()
	if s.founding.joins.Load() {
		return false
	}
	if err := s.Raft().Bootstrap(group); err != nil {
		// A leader may have added this server meanwhile; then there is a group.
		s.log.Warn("bootstrap failed", "error", err)
		return false
	}
	s.log.Info("bootstrapped the raft group", "servers", len(group))
	return true
}
