package aclserver

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/gossip"
)

// ACLs are enabled one server at a time. Until the last server has restarted, some servers ignore ACLs.
// So the leader commits the first ACL command only when all servers enforce them. A restore of a snapshot can bring in
// tokens without this check.

// MembersChanged records which live servers ignore the ACLs that this one enforces.
func (s *Service) MembersChanged() {
	if !s.config.Enabled {
		return
	}
	known, nonEnforcing := *s.nonEnforcing.Load(), map[string]string{}
	for _, m := range s.config.Members() {
		server, ok := gossip.ServerOf(m, s.config.Datacenter)
		if !ok || m.Status != gossip.StatusAlive || server.EnforcesACLs {
			continue
		}
		nonEnforcing[server.Address] = m.Name
		if known[server.Address] == "" {
			s.config.Logger.Error("a server ignores ACLs: upgrade it if needed, and set acl.enabled on it", "server", m.Name)
		}
	}
	s.nonEnforcing.Store(&nonEnforcing)
}

func errNonEnforcing(servers ...string) error {
	return fmt.Errorf("ACLs cannot be used while a server would ignore them: upgrade %s and set acl.enabled there, "+
		"or remove it from the cluster", strings.Join(servers, ", "))
}

// CheckAvailable returns an error if the ACL endpoints cannot be used.
func (s *Service) CheckAvailable() error {
	if !s.config.Enabled {
		return fmt.Errorf("%s on the server %s", acl.TextDisabled, s.config.NodeName)
	}
	if names := *s.nonEnforcing.Load(); len(names) > 0 && !aclstate.Active(s.config.State.Read()) {
		return errNonEnforcing(slices.Sorted(maps.Values(names))...)
	}
	return nil
}

// CheckLeaderEnforces keeps a server that denies by default from forwarding a call that needs authorization to a
// leader that would allow everything.
func (s *Service) CheckLeaderEnforces(address string) error {
	name := (*s.nonEnforcing.Load())[address]
	if name != "" && !s.config.DefaultAllow {
		return errNonEnforcing(name)
	}
	return nil
}

// checkGroupEnforces returns an error unless all servers, including the failed members of the raft
// group, are known to enforce ACLs.
func (s *Service) checkGroupEnforces() error {
	peers, err := s.config.Peers()
	if err := cmp.Or(err, s.CheckAvailable()); err != nil {
		return err
	}
	enforcing := map[string]bool{}
	for _, m := range s.config.Members() {
		if server, ok := gossip.ServerOf(m, s.config.Datacenter); ok && server.EnforcesACLs {
			enforcing[server.Address] = true
		}
	}
	for _, m := range peers {
		if !enforcing[m.Address] {
			return errNonEnforcing(m.Address)
		}
	}
	return nil
}
