package server

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tribune/impl/consensus"
	"tribune/impl/gossip"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/aclstate"
)

// ACLs are enabled one server at a time. Until the last server has restarted, some servers ignore ACLs,
// and may even run a release that would panic on an ACL command. So the leader commits the first ACL
// command only when all servers enforce ACLs. A restore of a snapshot can bring in tokens without this check.

// The gossip tags by which a server announces its ACL support.
const (
	tagEnforcesACLs = "acls"   // "1" or "0", as in Consul
	tagSupportsACLs = "ft_acl" // "1" if the server can apply ACL commands
)

func (c ACLConfig) addTags(tags map[string]string) {
	tags[tagSupportsACLs], tags[tagEnforcesACLs] = "1", "0"
	if c.Enabled {
		tags[tagEnforcesACLs] = "1"
	}
}

// serversWith returns the addresses of this datacenter's servers whose gossip tag is "1".
func (s *Server) serversWith(tag string) map[string]bool {
	addresses := map[string]bool{}
	for _, m := range s.pool.Members() {
		if server, ok := gossip.ServerOf(m, s.config.Datacenter); ok && m.Tags[tag] == "1" {
			addresses[server.Address] = true
		}
	}
	return addresses
}

// trackNonEnforcing records which live servers ignore the ACLs that this one enforces.
func (s *Server) trackNonEnforcing() {
	if !s.config.ACL.Enabled {
		return
	}
	known, nonEnforcing := *s.acl.nonEnforcing.Load(), map[string]string{}
	for _, m := range s.pool.Members() {
		server, ok := gossip.ServerOf(m, s.config.Datacenter)
		if !ok || m.Status != gossip.StatusAlive || m.Tags[tagEnforcesACLs] == "1" {
			continue
		}
		nonEnforcing[server.Address] = m.Name
		if known[server.Address] == "" {
			s.log.Error("a server ignores ACLs: upgrade it if needed, and set acl.enabled on it", "server", m.Name)
		}
	}
	s.acl.nonEnforcing.Store(&nonEnforcing)
}

func errNonEnforcing(servers ...string) error {
	return fmt.Errorf("ACLs cannot be used while a server would ignore them: upgrade %s and set acl.enabled there, "+
		"or remove it from the cluster", strings.Join(servers, ", "))
}

// checkACLsAvailable returns an error if the ACL endpoints cannot be used.
func (s *Server) checkACLsAvailable() error {
	if !s.config.ACL.Enabled {
		return fmt.Errorf("%s on the server %s", acl.TextDisabled, s.config.NodeName)
	}
	if names := *s.acl.nonEnforcing.Load(); len(names) > 0 && !aclstate.Active(s.fsm.Store().Read()) {
		return errNonEnforcing(slices.Sorted(maps.Values(names))...)
	}
	return nil
}

// checkLeaderEnforces keeps a server that denies by default from forwarding a call that needs authorization to a
// leader that would allow everything.
func (s *Server) checkLeaderEnforces(c *call, address string) error {
	name := (*s.acl.nonEnforcing.Load())[address]
	if name != "" && !s.config.ACL.DefaultAllow && c.endpoint.checkACL != nil {
		return errNonEnforcing(name)
	}
	return nil
}

// checkGroupEnforces returns an error unless all servers, including the failed members of the raft
// group, are known to enforce ACLs.
func (s *Server) checkGroupEnforces() error {
	group, err := s.Raft().Servers()
	if err := cmp.Or(err, s.checkACLsAvailable()); err != nil {
		return err
	}
	enforcing := s.serversWith(tagEnforcesACLs)
	for _, m := range group {
		if m.ID != s.Raft().ID() && !enforcing[m.Address] {
			return errNonEnforcing(m.Address)
		}
	}
	return nil
}

// eligibleServers is like servers, but once the state has ACL data it omits new servers that could not decode
// the data, or would ignore the ACLs that this one enforces. They must not be added to the raft group.
func (s *Server) eligibleServers() []gossip.Server {
	servers := s.servers()
	if !aclstate.Active(s.fsm.Store().Read()) {
		return servers
	}
	required := tagSupportsACLs
	if s.config.ACL.Enabled {
		required = tagEnforcesACLs
	}
	eligible := s.serversWith(required)
	group, _ := s.Raft().Servers() // after an error the group cannot be changed anyway
	return slices.DeleteFunc(servers, func(server gossip.Server) bool {
		return !eligible[server.Address] &&
			!slices.ContainsFunc(group, func(m consensus.Server) bool { return m.ID == server.ID })
	})
}
