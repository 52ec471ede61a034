package local

import (
	"context"
	"maps"
	"slices"
	"strings"

	"tribune/impl/acl/agenttoken"
	"tribune/impl/api"
)

// compare finds the differences between the catalog and this agent. Entries that exist only in the
// catalog are marked for removal, unless the leader manages them.
func (s *syncer) compare(ctx context.Context) error {
	r := api.CatalogRequest{Node: s.config.Node.Node,
		QueryOptions: api.QueryOptions{Datacenter: s.config.Node.Datacenter, Token: s.token(agenttoken.Agent)}}
	remote, err := s.config.Catalog.NodeServices(ctx, r)
	if err != nil {
		return err
	}
	checks, err := s.config.Catalog.NodeChecks(ctx, r)
	if err != nil {
		return err
	}
	foreign := remote.Node != nil && remote.Node.ID != "" && !strings.EqualFold(remote.Node.ID, s.config.Node.ID)
	if foreign {
		// A node with another ID has this name. Registering this node is meant to remove that node with its
		// services and checks (see api.RegisterRequest.Replace), so treat them as absent.
		remote.Services, checks.Items = nil, nil
	} else if err := s.takeOver(checks.Items); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodeSynced = remote.Node != nil && sameNode(*remote.Node, s.node)
	if s.nodeSynced && !s.nodeLogged {
		s.logNodeSynced() // once after each start, even if there is nothing to write
	}
	s.compareServices(remote.Services, foreign)
	s.compareChecks(checks.Items, foreign)
	return nil
}

// mayBeHidden reports whether the catalog may have an entry that a read did not return. ACLs can hide it from a token that may
// still remove it, and the removal of a missing entry is harmless. If the node in the catalog is foreign, its entries are not
// this agent's to remove.
func (s syncState) mayBeHidden(foreign bool) bool { return s.offered && !foreign }

func (s *syncer) compareServices(remote []api.NodeService, foreign bool) {
	inCatalog := idSet{}
	for _, r := range remote {
		inCatalog[keyOf(r.ID)] = true
		n := s.services[keyOf(r.ID)]
		switch {
		case n == nil && r.ID == api.ServerServiceName:
		case n == nil:
			s.services[keyOf(r.ID)] = &service{NodeService: r, syncState: syncState{deleted: true}}
		case !n.deleted:
			if n.EnableTagOverride && !slices.Equal(n.Tags, r.Tags) {
				n.Tags = slices.Clone(r.Tags) // with EnableTagOverride, the catalog's tags win
				s.notify()
			}
			n.synced = n.Same(r)
		}
	}
	for id, n := range s.services {
		s.dirtyServices[id] = true
		switch {
		case inCatalog[id]:
		case n.deleted && !n.mayBeHidden(foreign):
			delete(s.services, id)
		default:
			n.synced = false
		}
	}
}

func (s *syncer) compareChecks(remote []api.HealthCheck, foreign bool) {
	inCatalog := idSet{}
	for _, r := range remote {
		inCatalog[keyOf(r.CheckID)] = true
		c := s.checks[keyOf(r.CheckID)]
		switch {
		case c == nil && r.CheckID == api.SerfCheckID:
		case c == nil:
			s.setCheck(&check{HealthCheck: r, syncState: syncState{deleted: true}})
		case !c.deleted:
			c.synced = sameCheck(c.HealthCheck, r, !c.due.IsZero())
		}
	}
	for id, c := range s.checks {
		s.dirtyChecks[id] = true
		switch {
		case inCatalog[id]:
		case c.deleted && !c.mayBeHidden(foreign):
			s.deleteCheck(c)
		default:
			c.synced = false
		}
	}
}

func sameNode(a, b api.Node) bool {
	return a.ID == b.ID && a.Address == b.Address && maps.Equal(a.TaggedAddresses, b.TaggedAddresses) &&
		maps.Equal(a.Meta, b.Meta)
}

// sameCheck reports whether two checks are equal for the purpose of anti-entropy. If ignoreOutput is set,
// their output may differ.
func sameCheck(a, b api.HealthCheck, ignoreOutput bool) bool {
	return a.CheckID == b.CheckID && a.Name == b.Name && a.Status == b.Status && a.Notes == b.Notes &&
		(ignoreOutput || a.Output == b.Output) &&
		a.ServiceID == b.ServiceID && a.Type == b.Type && a.Interval == b.Interval && a.Timeout == b.Timeout
}
