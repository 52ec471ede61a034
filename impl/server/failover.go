package server

import (
	"context"

	"tribune/impl/api"
	"tribune/impl/request"
	"tribune/impl/server/wan"
	"tribune/impl/store"
)

// failOver fills an empty result of a prepared query from other datacenters.
func (s *Server) failOver(ctx context.Context, r request.FailoverRequest, result *api.QueryResult) {
	order := wan.FailoverOrder(r.Service.Failover, s.otherDatacenters())
	i, instances := wan.Failover(ctx, order, func(ctx context.Context, datacenter string) []api.CheckServiceNode {
		remote := r
		remote.Datacenter, remote.Service.Peer = datacenter, ""
		resp, err := request.QueryFailover().Do(ctx, s, remote)
		if err != nil {
			s.log.Debug("a failover request to another datacenter failed", "datacenter", datacenter, "error", err)
			return nil
		}
		return resp.Items
	})
	if i < 0 {
		result.Failovers = len(order)
		return
	}
	result.Nodes, result.Datacenter, result.Failovers = instances, order[i], i+1
}

func (s *Server) queryFailover(ctx context.Context, c *call,
	r request.FailoverRequest) (api.List[api.CheckServiceNode], error) {
	var resp api.List[api.CheckServiceNode]
	err := s.run(ctx, c, &resp.QueryMeta, func(tx *store.Txn, _ store.WatchSet) (index uint64, found bool, err error) {
		// Do not sort by distance: LAN coordinates of two datacenters are not comparable.
		resp.Items, err = matchingInstances(tx, c.Permissions, &resp.QueryMeta, r, api.Source{})
		return 0, len(resp.Items) > 0, err
	})
	return resp, err
}
