package httpapi

import (
	"context"
	"net/http"

	"tribune/impl/api"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/request"
)

// Deprecated: Use [RegistrationPermissions].
type RegistrationRights = RegistrationPermissions

// Deprecated: Use [ACL.PermissionsOf].
func (c *ACL) RightsOf(r *http.Request) (*acl.Authorizer, error) { return c.PermissionsOf(r) }

// KV is the key/value store.
//
// Deprecated: Set Config.Backend.
type KV interface {
	KVGet(context.Context, api.KVRequest) (api.KVResponse, error)
	KVKeys(context.Context, api.KVKeysRequest) (api.KVKeysResponse, error)
	KVApply(context.Context, api.KVApplyRequest) (api.KVApplyResponse, error)
}

// Session is the backend of the session endpoints.
//
// Deprecated: Set Config.Backend.
type Session interface {
	SessionApply(context.Context, api.SessionApplyRequest) (api.SessionApplyResponse, error)
	SessionRead(context.Context, api.SessionRequest) (api.List[api.Session], error)
	SessionRenew(context.Context, api.SessionRequest) (api.List[api.Session], error)
}

// Txn is the backend for transactions.
//
// Deprecated: Set Config.Backend.
type Txn interface {
	TxnApply(context.Context, api.TxnRequest) (api.TxnResponse, error)
	TxnRead(context.Context, api.TxnReadRequest) (api.TxnReadResponse, error)
}

// Coordinate is the backend for the network coordinates of nodes.
//
// Deprecated: Set Config.Backend.
type Coordinate interface {
	CoordinateUpdate(context.Context, api.CoordinateUpdate) (api.WriteResponse, error)
	CoordinateNodes(context.Context, api.CoordinateRequest) (api.List[api.NodeCoordinate], error)
	CoordinateNode(context.Context, api.CoordinateRequest) (api.List[api.NodeCoordinate], error)
	CoordinateDatacenters(context.Context, api.QueryOptions) ([]api.DatacenterCoordinates, error)
}

// Query is the backend for prepared queries.
//
// Deprecated: Set Config.Backend.
type Query interface {
	QueryApply(context.Context, api.QueryApplyRequest) (api.QueryApplyResponse, error)
	QueryRead(context.Context, api.QueryRequest) (api.List[api.PreparedQuery], error)
	QueryExecute(context.Context, api.QueryExecuteRequest) (api.QueryExecuteResponse, error)
	QueryExplain(context.Context, api.QueryExecuteRequest) (api.QueryExplainResponse, error)
}

// Operator is the backend of the /v1/operator endpoints for raft, autopilot and usage.
//
// Deprecated: Set Config.Backend.
type Operator interface {
	RaftConfiguration(context.Context, api.QueryOptions) (api.RaftConfiguration, error)
	RemovePeer(context.Context, api.RaftPeerRequest) (api.WriteResponse, error)
	TransferLeadership(context.Context, api.RaftPeerRequest) (api.WriteResponse, error)
	Autopilot(context.Context, api.QueryOptions) (api.AutopilotConfig, error)
	SetAutopilot(context.Context, api.AutopilotApplyRequest) (api.AutopilotApplyResponse, error)
	Health(context.Context, api.QueryOptions) (api.GroupHealth, error)
	Usage(context.Context, api.QueryOptions) (api.UsageResponse, error)
}

// Status describes the raft group.
//
// Deprecated: Set Config.Backend.
type Status interface {
	RaftLeader(context.Context, api.QueryOptions) (string, error)
	RaftPeers(context.Context, api.QueryOptions) ([]string, error)
}

// withDeprecatedFields returns a backend that passes each request to the deprecated field of c that serves it, if
// that is set, and otherwise to c.Backend.
func withDeprecatedFields(c Config) request.Backend {
	b := overridden{c.Backend, map[string]func(context.Context, *request.Call) error{}}
	if c.KV != nil {
		override(b, request.KVGet(), c.KV.KVGet)
		override(b, request.KVKeys(), c.KV.KVKeys)
		override(b, request.KVApply(), c.KV.KVApply)
	}
	if c.Session != nil {
		override(b, request.SessionApply(), c.Session.SessionApply)
		override(b, request.SessionRead(), c.Session.SessionRead)
		override(b, request.SessionRenew(), c.Session.SessionRenew)
	}
	if c.Txn != nil {
		override(b, request.TxnApply(), c.Txn.TxnApply)
		override(b, request.TxnRead(), c.Txn.TxnRead)
	}
	if c.Coordinate != nil {
		override(b, request.CoordinateUpdate(), c.Coordinate.CoordinateUpdate)
		override(b, request.CoordinateNodes(), c.Coordinate.CoordinateNodes)
		override(b, request.CoordinateNode(), c.Coordinate.CoordinateNode)
		override(b, request.CoordinateDatacenters(), c.Coordinate.CoordinateDatacenters)
	}
	if c.Query != nil {
		override(b, request.QueryApply(), c.Query.QueryApply)
		override(b, request.QueryRead(), c.Query.QueryRead)
		override(b, request.QueryExecute(), c.Query.QueryExecute)
		override(b, request.QueryExplain(), c.Query.QueryExplain)
	}
	if c.Operator != nil {
		override(b, request.RaftConfiguration(), c.Operator.RaftConfiguration)
		override(b, request.RemovePeer(), c.Operator.RemovePeer)
		override(b, request.TransferLeadership(), c.Operator.TransferLeadership)
		override(b, request.Autopilot(), c.Operator.Autopilot)
		override(b, request.SetAutopilot(), c.Operator.SetAutopilot)
		override(b, request.GroupHealth(), c.Operator.Health)
		override(b, request.Usage(), c.Operator.Usage)
	}
	if c.Status != nil {
		override(b, request.RaftLeader(), c.Status.RaftLeader)
		override(b, request.RaftPeers(), c.Status.RaftPeers)
	}
	if len(b.byName) == 0 {
		return c.Backend
	}
	return b
}

// overridden is a backend some of whose requests go to functions.
type overridden struct {
	next   request.Backend
	byName map[string]func(context.Context, *request.Call) error
}

func override[Req, Resp any](b overridden, m request.Method[Req, Resp], f func(context.Context, Req) (Resp, error)) {
	b.byName[m.Name] = func(ctx context.Context, c *request.Call) (err error) {
		*c.Response.(*Resp), err = f(ctx, *c.Request.(*Req))
		return err
	}
}

// Do implements request.Backend.
func (b overridden) Do(ctx context.Context, c *request.Call) error {
	if do := b.byName[c.Name]; do != nil {
		return do(ctx, c)
	}
	return b.next.Do(ctx, c)
}
