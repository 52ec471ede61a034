package server

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tribune/impl/gossip"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/acl/aclstate"
)

// ACLs are enabled one server at a time. Until the last server has restarted, some servers ignore ACLs.
// So the leader commits the first ACL command only when all servers enforce them. A restore of a snapshot can bring in
// tokens without this check.

// tagEnforcesACLs is the gossip tag that says whether a server enforces ACLs: "1" or "0", as in Consul.
const tagEnforcesACLs = "acls"

func (c ACLConfig) addTags(tags map[string]string) {
	tags[tagEnforcesACLs] = "0"
	if c.Enabled {
		tags[tagEnforcesACLs] = "1"
	}
}

func enforcesACLs(tags map[string]string) bool { return tags[tagEnforcesACLs] == "1" }

// serversWith returns the addresses of this datacenter's servers whose gossip tags satisfy has.
func (s *Server) serversWith(has func(tags map[string]string) bool) map[string]bool {
	addresses := map[string]bool{}
	for _, m := range s.pool.Members() {
		if server, ok := gossip.ServerOf(m, s.config.Datacenter); ok && has(m.Tags) {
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
		if !ok || m.Status != gossip.StatusAlive || enforcesACLs(m.Tags) {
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
	enforcing := s.serversWith(enforcesACLs)
	for _, m := range group {
		if m.ID != s.Raft().ID() && !enforcing[m.Address] {
			return errNonEnforcing(m.Address)
		}
	}
	return nil
}
