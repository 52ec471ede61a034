package server

import (
	"cmp"
	"context"
	"math/rand/v2"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/authz"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/query"
	"tribune/impl/request"
	"tribune/impl/store"
)

// prepareQuery validates a prepared query, and chooses the ID of a new one. Validation errors are of kind
// fault.Internal, since Consul responds to them with status 500.
func prepareQuery(c *call, r *api.QueryApplyRequest) (err error) {
	if r.Op == api.QueryCreate && c.origin != fromFollower { // a forwarding follower has already chosen the ID
		if r.Query.ID != "" {
			return fault.New(fault.Internal, "ID must be empty when creating a new prepared query")
		}
		if r.Query.ID, err = uuid.GenerateUUID(); err != nil {
			return err
		}
	}
	if r.Op != api.QueryDelete {
		if err := query.Check(r.Query); err != nil {
			return fault.New(fault.Internal, "Invalid prepared query: %w", err)
		}
	}
	return nil
}

func (s *Server) queryApply(ctx context.Context, c *call, r api.QueryApplyRequest) (api.QueryApplyResponse, error) {
	_, _, err := s.commitAs(ctx, c, fsm.QueryType, &r)
	return api.QueryApplyResponse{ID: r.Query.ID}, err
}

func errNoQuery() error { return fault.New(fault.NotFound, "%s", fault.TextNoQuery) }

// queryRead lists prepared queries. An unknown ID returns fault.NotFound.
func (s *Server) queryRead(ctx context.Context, c *call, r api.QueryRequest) (api.List[api.PreparedQuery], error) {
	var resp api.List[api.PreparedQuery]
	err := s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, ws store.WatchSet) (index uint64, found bool, err error) {
			index, resp.Items, err = query.Read(tx, ws, r)
			switch {
			case err != nil:
			case r.ID == "":
				resp.Items = authz.FilterQueries(c.Permissions, &resp.QueryMeta, resp.Items)
			case len(resp.Items) == 0:
				err = errNoQuery()
			default:
				err = authz.CheckQueryRead(c.Permissions, &resp.Items[0])
			}
			for i := range resp.Items {
				authz.Redact(c.Permissions, &resp.Items[i].Token)
			}
			return index, len(resp.Items) > 0, err
		})
	return resp, err
}

// queryExplain returns the query for a name or ID. If there is none, it returns fault.NotFound, as
// queryExecute does.
func (s *Server) queryExplain(ctx context.Context, c *call,
	r api.QueryExecuteRequest) (api.QueryExplainResponse, error) {
	var resp api.QueryExplainResponse
	err := s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, _ store.WatchSet) (index uint64, found bool, err error) {
			q, err := query.Resolve(tx, r.QueryIDOrName)
			if err == nil && q == nil {
				err = errNoQuery()
			}
			if err == nil {
				resp.Query = *q
				authz.Redact(c.Permissions, &resp.Query.Token)
				err = authz.CheckQueryExplain(c.Permissions, q)
			}
			return 0, true, err
		})
	return resp, err
}

// querySecret returns the token secret with which a prepared query is executed: the query's if set, else the caller's.
func querySecret(tx *store.Txn, c *call) string {
	q, _ := query.Resolve(tx, c.Request.(*api.QueryExecuteRequest).QueryIDOrName) // queryExecute reports errors
	if q != nil && q.Token != "" {
		return q.Token
	}
	return *c.Token
}

// queryExecute returns the instances that match a prepared query. If this datacenter has none, it tries
// the query's failover datacenters.
func (s *Server) queryExecute(ctx context.Context, c *call,
	r api.QueryExecuteRequest) (api.QueryExecuteResponse, error) {
	var resp api.QueryExecuteResponse
	match := request.FailoverRequest{Limit: r.Limit, Brief: r.Brief, QueryOptions: r.QueryOptions}
	err := s.run(ctx, c, &resp.QueryMeta, func(tx *store.Txn, _ store.WatchSet) (uint64, bool, error) {
		q, err := query.Resolve(tx, r.QueryIDOrName)
		if err != nil || q == nil {
			return 0, false, cmp.Or(err, errNoQuery())
		}
		match.Token = cmp.Or(q.Token, r.Token)
		match.Service = q.Service
		match.Service.Connect = q.Service.Connect || r.Connect
		from := r.Source
		if from.Node = cmp.Or(from.Node, q.Service.Near); from.Node == api.NearAgent {
			from.Node = r.Agent
		}
		resp.QueryResult = api.QueryResult{Service: q.Service.Service, DNS: q.DNS, Datacenter: s.config.Datacenter}
		resp.Nodes, err = matchingInstances(tx, c.Permissions, &resp.QueryMeta, match, from)
		return 0, true, err
	})
	if err == nil && len(resp.Nodes) == 0 {
		s.failOver(ctx, match, &resp.QueryResult)
		err = s.doubtAbsence(c, len(resp.Nodes) > 0, nil)
	}
	return resp, err
}

// matchingInstances returns this datacenter's instances for a query: those nearest to from first,
// otherwise in random order.
func matchingInstances(tx *store.Txn, permissions *acl.Authorizer, meta *api.QueryMeta,
	r request.FailoverRequest, from api.Source) ([]api.CheckServiceNode, error) {
	_, all, err := catalog.Health(tx, nil, r.Service.Service, nil, nil, false)
	if err != nil {
		return nil, err
	}
	nodes := authz.Filter(permissions, meta, query.Choose(r.Service, all), authz.HealthVisible)
	rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	if err := sortNear(tx, from, nodes); err != nil {
		return nil, err
	}
	if r.Limit > 0 {
		nodes = nodes[:min(r.Limit, len(nodes))]
	}
	if r.Brief {
		dropPassingChecks(nodes)
	}
	return nodes, nil
}
