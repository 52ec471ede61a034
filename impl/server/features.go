package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/gossip"
	"tribune/impl/store/feature"
)

const upgradeRetryInterval = time.Second

// completeUpgrade enables the features of this release as soon as all servers have them, unless ctx ends first.
func (s *Server) completeUpgrade(ctx context.Context) {
	lastLogged := ""
	for {
		err := s.enableFeatures(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if err.Error() != lastLogged {
			lastLogged = err.Error()
			s.log.Warn("the upgrade is not complete, so writes follow the rules of the previous release", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(upgradeRetryInterval):
		}
	}
}

// enableFeatures enables the features that all servers have, and returns an error unless those are all of this release.
// A cluster without ACLs has no use for their indexes alone, and so can still be rolled back to release 0.2.0.
func (s *Server) enableFeatures(ctx context.Context) error {
	err := s.enable(ctx, feature.ClusterID, fsm.ClusterIDType, s.proposeCluster()) // and with it all lower ones
	if s.config.ACL.Enabled {
		err = cmp.Or(s.enable(ctx, feature.ACLIndexes, fsm.ACLIndexesType, struct{}{}), err)
	}
	return cmp.Or(s.enable(ctx, feature.WriteRules, fsm.WriteRulesType, struct{}{}), err)
}

// enable commits the command that enables a feature, unless it is enabled.
func (s *Server) enable(ctx context.Context, f feature.Feature, command fsm.Type, request any) error {
	if f.Enabled(s.fsm.Store().Read()) {
		return nil
	}
	if err := s.checkLeftServers(f); err != nil {
		return err
	}
	if _, _, err := s.commit(ctx, command, request); err != nil {
		return err
	}
	s.log.Info("enabled a feature that all servers support; earlier releases can no longer serve this cluster", "feature", f)
	return nil
}

// enableLogin returns an error unless the state may have auth methods. That all servers support them is not enough:
// only an enabled feature keeps earlier releases from joining later, and from loading a snapshot without them.
func (s *Server) enableLogin(ctx context.Context) error {
	if err := s.requireFeature(feature.Login); err != nil {
		return fault.New(fault.Invalid, "auth methods need release 0.2.0 on all servers: %w", err)
	}
	if err := s.enableFeatures(ctx); !feature.Login.Enabled(s.fsm.Store().Read()) {
		return err
	}
	return nil
}

// requireFeature returns an error unless all servers have a feature. That goes without asking if the state already
// uses it, since no server that lacks it is added afterwards.
func (s *Server) requireFeature(f feature.Feature) error {
	if f == feature.None {
		return nil
	}
	if inUse, err := fsm.FeatureInUse(s.fsm.Store().Read()); err != nil || f <= inUse {
		return err
	}
	group, err := s.otherRaftServers()
	if err != nil {
		return err
	}
	if names := serversLacking(f, s.config.Datacenter, s.pool.Members(), group); len(names) > 0 {
		return fmt.Errorf("not all servers are known to support %v: upgrade %s, or remove it from the cluster", f,
			strings.Join(names, ", "))
	}
	return nil
}

// otherRaftServers returns the raft group without this server.
func (s *Server) otherRaftServers() ([]consensus.Server, error) {
	group, err := s.Raft().Servers()
	return slices.DeleteFunc(group, func(m consensus.Server) bool { return m.ID == s.Raft().ID() }), err
}

// serversLacking returns the sorted names of a datacenter's servers, live or failed, that do not announce a feature.
// It includes, by their addresses, the members of the raft group that gossip does not list.
func serversLacking(f feature.Feature, datacenter string, members []api.Member, group []consensus.Server) []string {
	byAddress := map[string]api.Member{} // a live server supersedes a former one at its address
	for _, m := range members {
		server, ok := gossip.ServerOf(m, datacenter)
		if ok && m.Status != gossip.StatusLeft && byAddress[server.Address].Status != gossip.StatusAlive {
			byAddress[server.Address] = m
		}
	}
	var names []string
	for _, m := range byAddress {
		if !f.AnnouncedIn(m.Tags) {
			names = append(names, m.Name)
		}
	}
	for _, m := range group {
		if _, listed := byAddress[m.Address]; !listed {
			names = append(names, m.Address)
		}
	}
	slices.Sort(names)
	return names
}

// eligibleServers is like servers, but omits new servers that could not load the state, or would ignore the ACLs
// that this one enforces. They must not be added to the raft group.
func (s *Server) eligibleServers() []gossip.Server {
	tx := s.fsm.Store().Read()
	inUse, err := fsm.FeatureInUse(tx)
	if err != nil {
		s.log.Error("could not tell which features the state uses", "error", err)
		inUse = feature.Newest
	}
	enforced := s.config.ACL.Enabled && aclstate.Active(tx)
	servers := s.servers() // first, so that none of them is new to serversWith
	capable, enforcing := s.serversWith(inUse.AnnouncedIn), s.serversWith(gossip.EnforcesACLs)
	group, _ := s.Raft().Servers() // after an error the group cannot be changed anyway
	return slices.DeleteFunc(servers, func(server gossip.Server) bool {
		if slices.ContainsFunc(group, func(m consensus.Server) bool { return m.ID == server.ID }) {
			return false
		}
		if !capable[server.Address] && server.Status == gossip.StatusAlive {
			s.log.Error("not adding a server to the raft group: its release is too old for this cluster's data; upgrade it",
				"server", server.Name, "lacks", inUse)
		}
		return !capable[server.Address] || enforced && !enforcing[server.Address]
	})
}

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
