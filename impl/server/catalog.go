package server

import (
	"cmp"
	"context"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/api/definition"
	"tribune/impl/api/filter"
	"tribune/impl/api/health"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/authz"
	"tribune/impl/fsm/catalog"
	"tribune/impl/store"
)

// textNoCheckID is the error message for a check without any identifier.
const textNoCheckID = "Must provide a check ID or a name"

// textUnspecifiedAddress is the error message for a service with an unspecified address, such as 0.0.0.0.
const textUnspecifiedAddress = "Invalid service address"

// prepareRegister validates a registration and sets its defaults. Its errors are of kind
// fault.Internal, since Consul responds to an invalid registration with status 500.
func (s *Server) prepareRegister(_ *call, r *api.RegisterRequest) error {
	switch {
	case r.Node == "":
		return fault.New(fault.Internal, "Must provide node")
	case r.Address == "" && !r.SkipNodeUpdate:
		return fault.New(fault.Internal, "Must provide address if SkipNodeUpdate is not set")
	case r.Service != nil && r.Service.Service == "" && r.Service.ID != "":
		return fault.New(fault.Internal, "Must provide service name (Service.Service) when service ID is provided")
	case r.Service != nil && r.Service.Service == "":
		return fault.New(fault.Internal,
			"Must provide service name (Service.Service) when adding a service")
	case r.Service != nil && api.AnyAddress(r.Service.Address):
		return fault.New(fault.Internal, textUnspecifiedAddress)
	}
	if err := cmp.Or(checkNodeName(r.Node), checkNodeID(r.ID)); err != nil {
		return err
	}
	if r.Service != nil {
		if err := checkServiceMeta(r.Node, r.Service); err != nil {
			return fault.New(fault.Internal, "failed inserting service: %w", err)
		}
		r.Service = new(*r.Service) // the original belongs to the caller
		r.Service.Weights = validWeights(r.Service.Weights)
	}
	checks := append([]api.HealthCheck{}, r.Checks...)
	if r.Check != nil {
		checks = append(checks, *r.Check)
		r.Check = nil
	}
	for i := range checks {
		c := &checks[i]
		c.CheckID = cmp.Or(c.CheckID, c.Name)
		if c.CheckID == "" {
			return fault.New(fault.Internal, textNoCheckID)
		}
	}
	r.Checks = checks
	r.Datacenter = cmp.Or(r.Datacenter, s.config.Datacenter)
	r.Replace = r.Replace && s.supportsReplace()
	return nil
}

// checkServiceMeta applies the rules for the metadata of an agent's services. Consul cannot restore a snapshot
// that breaks them.
func checkServiceMeta(node string, s *api.NodeService) error {
	if err := definition.ValidateMeta(s.Meta); err != nil {
		return fault.New(fault.Internal, "Invalid Service Meta for node %s and serviceID %s: %w", node,
			cmp.Or(s.ID, s.Service), err)
	}
	return nil
}

// validWeights returns w, or the default if an SRV record could not hold w or passing instances would have no weight.
func validWeights(w api.Weights) api.Weights {
	if w.Passing < 1 || w.Warning < 0 || max(w.Passing, w.Warning) > math.MaxUint16 {
		return api.Weights{Passing: 1, Warning: 1}
	}
	return w
}

// mayRegister is authz.Register, but leaves a registration of a node alone to the handler.
func mayRegister(tx *store.Txn, a *acl.Authorizer, r api.RegisterRequest) error {
	if onlyNode(r) {
		return nil
	}
	return authz.Register(tx, a, r)
}

// onlyNode reports whether a prepared registration has neither a service nor a check.
func onlyNode(r api.RegisterRequest) bool { return r.Service == nil && len(r.Checks) == 0 }

func (s *Server) register(ctx context.Context, c *call, r api.RegisterRequest) (api.WriteResponse, error) {
	var resp api.WriteResponse
	if onlyNode(r) && c.Permissions.Enforcing() {
		tx := s.fsm.Store().Read()
		if denied := authz.Register(tx, c.Permissions, r); denied != nil {
			// Any token may repeat the registration of a node, so such a request must not grow the raft log.
			changed, err := catalog.ChangedNodes(tx, r)
			if len(changed) > 0 {
				err = denied
			}
			return resp, cmp.Or(s.confirm(ctx, c.ended), err)
		}
	}
	err := s.duties.Register(r, func(r api.RegisterRequest) (err error) {
		resp.Index, _, err = s.commitAs(ctx, c, fsm.RegisterType, &r)
		return err
	})
	return resp, err
}

// supportsReplace reports whether all known servers support RegisterRequest.Replace. If only some did, their
// states would diverge.
func (s *Server) supportsReplace() bool { return !s.addressBook.hasLegacy(netip.Addr{}) }

// checkNodeName refuses a name with a zero byte. That byte separates the parts of the catalog's keys, so such a
// node could overwrite the services and checks of another.
func checkNodeName(name string) error {
	if strings.Contains(name, "\x00") {
		return fault.New(fault.Internal, "Bad node name: %q contains a zero byte", name)
	}
	return nil
}

// checkNodeID refuses an ID that is neither empty nor a UUID.
func checkNodeID(id string) error {
	if id == "" {
		return nil
	}
	if _, err := uuid.ParseUUID(id); err != nil {
		return fault.New(fault.Internal, "Bad node ID: %w", err)
	}
	return nil
}

func prepareDeregister(_ *call, r *api.DeregisterRequest) error {
	if r.Node == "" {
		return fault.New(fault.Internal, "Must provide node")
	}
	return nil
}

func (s *Server) deregister(ctx context.Context, c *call, r api.DeregisterRequest) (api.WriteResponse, error) {
	index, _, err := s.commitAs(ctx, c, fsm.DeregisterType, &r)
	return api.WriteResponse{Index: index}, err
}

// list serves a read with any number of items. It applies the token's permissions, then the request's
// filter, and sorts by distance from r.Source, if that is set.
func list[Item any](ctx context.Context, s *Server, c *call, r api.CatalogRequest,
	visible func(*acl.Authorizer, *Item) bool,
	find func(*store.Txn, store.WatchSet) (uint64, []Item, error)) (api.List[Item], error) {
	keep, err := filter.By[Item](r.Filter)
	if err != nil {
		return api.List[Item]{}, err
	}
	var resp api.List[Item]
	err = s.run(ctx, c, &resp.QueryMeta, func(tx *store.Txn, ws store.WatchSet) (uint64, bool, error) {
		index, found, err := find(tx, ws)
		if err != nil {
			return 0, false, err
		}
		found = authz.Filter(c.Permissions, &resp.QueryMeta, found, visible)
		if resp.Items, err = keep(found); err == nil {
			err = sortNear(tx, r.Source, resp.Items)
		}
		return index, len(found) > 0, err
	})
	return resp, err
}

// nodes lists the nodes that match r.NodeMeta and, if it is set, r.Address.
func (s *Server) nodes(ctx context.Context, c *call, r api.CatalogRequest) (api.List[api.Node], error) {
	return list(ctx, s, c, r, authz.NodeVisible, func(tx *store.Txn, ws store.WatchSet) (uint64, []api.Node, error) {
		if r.Address != "" {
			return catalog.NodesAt(tx, ws, r.Address, r.NodeMeta)
		}
		return catalog.Nodes(tx, ws, r.NodeMeta)
	})
}

// services lists the names of the services, each with its tags.
func (s *Server) services(ctx context.Context, c *call, r api.CatalogRequest) (api.ServicesResponse, error) {
	keep, err := filter.By[api.CatalogService](r.Filter)
	if err != nil {
		return api.ServicesResponse{}, err
	}
	var resp api.ServicesResponse
	err = s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, ws store.WatchSet) (index uint64, found bool, err error) {
			if r.Filter == "" && r.Address == "" {
				visible := authz.InstanceFilter(c.Permissions, &resp.QueryMeta)
				index, resp.Services, err = catalog.ServicesWhere(tx, ws, r.NodeMeta, visible)
				if err == nil && !c.Permissions.AllowsAll(acl.Node, acl.Read, "") {
					// Rules are case-sensitive, so a new spelling of a node's name can hide or reveal its services.
					var nodesIndex uint64
					nodesIndex, err = catalog.WatchNodes(tx, ws)
					index = max(index, nodesIndex)
				}
				return index, len(resp.Services) > 0, err
			}
			var all []api.CatalogService
			if r.Address != "" {
				index, all, err = catalog.InstancesAt(tx, ws, r.Address, r.NodeMeta)
			} else {
				index, all, err = catalog.AllInstances(tx, ws, r.NodeMeta)
			}
			if err == nil {
				all, err = keep(authz.Filter(c.Permissions, &resp.QueryMeta, all, authz.InstanceVisible))
			}
			resp.Services = catalog.TagsByName(all)
			return index, len(resp.Services) > 0, err
		})
	return resp, err
}

// serviceNodes lists the instances of a service.
func (s *Server) serviceNodes(ctx context.Context, c *call,
	r api.CatalogRequest) (api.List[api.CatalogService], error) {
	return list(ctx, s, c, r, authz.InstanceVisible,
		func(tx *store.Txn, ws store.WatchSet) (uint64, []api.CatalogService, error) {
			return catalog.Instances(tx, ws, r.Service, r.Tags, r.NodeMeta)
		})
}

// nodeServices returns a node, by name or ID, and its services.
func (s *Server) nodeServices(ctx context.Context, c *call, r api.CatalogRequest) (api.NodeServicesResponse, error) {
	keep, err := filter.By[api.NodeService](r.Filter)
	if err != nil {
		return api.NodeServicesResponse{}, err
	}
	var resp api.NodeServicesResponse
	err = s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, ws store.WatchSet) (index uint64, found bool, err error) {
			index, resp.Node, resp.Services, err = catalog.NodeByNameOrID(tx, ws, r.Node)
			if resp.Node != nil && !authz.NodeVisible(c.Permissions, resp.Node) {
				resp.Node, resp.Services = nil, nil
				authz.MarkFiltered(c.Permissions, &resp.QueryMeta)
			}
			resp.Services = authz.Filter(c.Permissions, &resp.QueryMeta, resp.Services, authz.ServiceVisible)
			if err == nil {
				resp.Services, err = keep(resp.Services)
			}
			return index, resp.Node != nil, err
		})
	return resp, err
}

// nodeChecks lists the checks of a node.
func (s *Server) nodeChecks(ctx context.Context, c *call, r api.CatalogRequest) (api.List[api.HealthCheck], error) {
	return list(ctx, s, c, r, authz.CheckVisible,
		func(tx *store.Txn, ws store.WatchSet) (uint64, []api.HealthCheck, error) {
			index, found, err := catalog.ChecksOfNode(tx, ws, r.Node)
			return withEffectiveStatus(tx, r, index, found, err)
		})
}

// serviceChecks lists the checks of the instances of a service.
func (s *Server) serviceChecks(ctx context.Context, c *call, r api.CatalogRequest) (api.List[api.HealthCheck], error) {
	return list(ctx, s, c, r, authz.CheckVisible,
		func(tx *store.Txn, ws store.WatchSet) (uint64, []api.HealthCheck, error) {
			index, found, err := catalog.ChecksOfService(tx, ws, r.Service, r.NodeMeta)
			return withEffectiveStatus(tx, r, index, found, err)
		})
}

// checksInState lists the checks with the status r.State, or all checks for api.HealthAny. This can be the longest
// list by far, and most of it may not be sent, so the checks are not copied.
func (s *Server) checksInState(ctx context.Context, c *call, r api.CatalogRequest) (api.List[*api.HealthCheck], error) {
	var allVisible bool // set for each read, since the permissions may change while the query waits
	visible := func(a *acl.Authorizer, row **api.HealthCheck) bool { return allVisible || authz.CheckVisible(a, *row) }
	return list(ctx, s, c, r, visible,
		func(tx *store.Txn, ws store.WatchSet) (uint64, []*api.HealthCheck, error) {
			allVisible = authz.AllChecksVisible(c.Permissions)
			if !r.Effective {
				return catalog.CheckRowsInState(tx, ws, r.State, r.NodeMeta)
			}
			index, found, err := catalog.ChecksInState(tx, ws, api.HealthAny, r.NodeMeta)
			index, found, err = withEffectiveStatus(tx, r, index, found, err)
			var rows []*api.HealthCheck
			for i := range found {
				if r.State == api.HealthAny || found[i].Status == r.State {
					rows = append(rows, new(found[i]))
				}
			}
			return index, rows, err
		})
}

// healthOfService lists the instances of a service with their checks.
func (s *Server) healthOfService(ctx context.Context, c *call,
	r api.CatalogRequest) (api.List[api.CheckServiceNode], error) {
	resp, err := list(ctx, s, c, r, authz.HealthVisible,
		func(tx *store.Txn, ws store.WatchSet) (uint64, []api.CheckServiceNode, error) {
			index, found, err := catalog.Health(tx, ws, r.Service, r.Tags, r.NodeMeta, false)
			if r.Passing {
				// Hidden instances stay for list to remove, so that ResultsFilteredByACLs does not tell their health.
				found = slices.DeleteFunc(found, func(n api.CheckServiceNode) bool {
					return !health.AllPassing(n.Checks) && authz.HealthVisible(c.Permissions, &n)
				})
			}
			if err != nil || !r.Effective {
				return index, found, err
			}
			for i := range found {
				found[i].Checks = slices.Clone(found[i].Checks)
				found[i].JSON = nil
				if err := catalog.Effective(tx, found[i].Checks); err != nil {
					return 0, nil, err
				}
			}
			return index, found, nil
		})
	if r.Brief {
		dropPassingChecks(resp.Items)
	}
	return resp, err
}

// dropPassingChecks removes the checks that pass; see CatalogRequest.Brief.
func dropPassingChecks(instances []api.CheckServiceNode) {
	for i := range instances {
		n := &instances[i]
		var failing []api.HealthCheck
		for k := range n.Checks { // by index, since a check is expensive to copy
			if n.Checks[k].Status != api.HealthPassing {
				failing = append(failing, n.Checks[k])
			}
		}
		n.Checks, n.JSON = failing, nil
	}
}

// withEffectiveStatus returns the result of a read of checks, with their effective status if the
// request asks for it. The index is unchanged, since it already covers changes of serfHealth.
func withEffectiveStatus(tx *store.Txn, r api.CatalogRequest, index uint64, found []api.HealthCheck,
	err error) (uint64, []api.HealthCheck, error) {
	if err == nil && r.Effective {
		err = catalog.Effective(tx, found)
	}
	return index, found, err
}
