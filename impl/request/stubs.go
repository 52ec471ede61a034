package request

import (
	"context"

	"tribune/impl/api"
)

// Stubs exposes requests as methods, for packages such as cache, dns and local, whose exported interfaces cannot name
// this one, and for programs that use a server or a client agent, which both embed it. A new request needs no stub:
// call [Method.Do].
type Stubs struct{ backend Backend }

// NewStubs returns stubs that send their requests to b.
func NewStubs(b Backend) Stubs { return Stubs{b} }

// Register adds or updates a node, a service or checks in the catalog.
func (s Stubs) Register(ctx context.Context, r api.RegisterRequest) (api.WriteResponse, error) {
	return Register().Do(ctx, s.backend, r)
}

// Deregister removes a node, a service or a check from the catalog.
func (s Stubs) Deregister(ctx context.Context, r api.DeregisterRequest) (api.WriteResponse, error) {
	return Deregister().Do(ctx, s.backend, r)
}

// Nodes lists nodes.
func (s Stubs) Nodes(ctx context.Context, r api.CatalogRequest) (api.List[api.Node], error) {
	return Nodes().Do(ctx, s.backend, r)
}

// Services lists the names of services with their tags.
func (s Stubs) Services(ctx context.Context, r api.CatalogRequest) (api.ServicesResponse, error) {
	return Services().Do(ctx, s.backend, r)
}

// ServiceNodes lists the instances of a service.
func (s Stubs) ServiceNodes(ctx context.Context, r api.CatalogRequest) (api.List[api.CatalogService], error) {
	return ServiceNodes().Do(ctx, s.backend, r)
}

// NodeServices returns a node, by name or ID, and its services.
func (s Stubs) NodeServices(ctx context.Context, r api.CatalogRequest) (api.NodeServicesResponse, error) {
	return NodeServices().Do(ctx, s.backend, r)
}

// NodeChecks lists the checks of a node.
func (s Stubs) NodeChecks(ctx context.Context, r api.CatalogRequest) (api.List[api.HealthCheck], error) {
	return NodeChecks().Do(ctx, s.backend, r)
}

// ServiceChecks lists the checks of the instances of a service.
func (s Stubs) ServiceChecks(ctx context.Context, r api.CatalogRequest) (api.List[api.HealthCheck], error) {
	return ServiceChecks().Do(ctx, s.backend, r)
}

// ChecksInState lists the checks that have a given status, or all checks for the state "any".
func (s Stubs) ChecksInState(ctx context.Context, r api.CatalogRequest) (api.List[api.HealthCheck], error) {
	return ChecksInState().Do(ctx, s.backend, r)
}

// HealthOfService lists the instances of a service with their checks.
func (s Stubs) HealthOfService(ctx context.Context, r api.CatalogRequest) (api.List[api.CheckServiceNode], error) {
	return HealthOfService().Do(ctx, s.backend, r)
}

// KVGet reads a key, or all keys under a prefix.
func (s Stubs) KVGet(ctx context.Context, r api.KVRequest) (api.KVResponse, error) {
	return KVGet().Do(ctx, s.backend, r)
}

// KVKeys lists the keys under a prefix.
func (s Stubs) KVKeys(ctx context.Context, r api.KVKeysRequest) (api.KVKeysResponse, error) {
	return KVKeys().Do(ctx, s.backend, r)
}

// KVApply writes, deletes, locks or unlocks a key, or deletes all keys under a prefix.
func (s Stubs) KVApply(ctx context.Context, r api.KVApplyRequest) (api.KVApplyResponse, error) {
	return KVApply().Do(ctx, s.backend, r)
}

// TxnApply applies all operations or none. A failed operation is reported in the response.
func (s Stubs) TxnApply(ctx context.Context, r api.TxnRequest) (api.TxnResponse, error) {
	return TxnApply().Do(ctx, s.backend, r)
}

// TxnRead runs a read-only transaction on one consistent view of the state.
func (s Stubs) TxnRead(ctx context.Context, r api.TxnReadRequest) (api.TxnReadResponse, error) {
	return TxnRead().Do(ctx, s.backend, r)
}

// SessionApply creates or destroys a session.
func (s Stubs) SessionApply(ctx context.Context, r api.SessionApplyRequest) (api.SessionApplyResponse, error) {
	return SessionApply().Do(ctx, s.backend, r)
}

// SessionRead lists sessions.
func (s Stubs) SessionRead(ctx context.Context, r api.SessionRequest) (api.List[api.Session], error) {
	return SessionRead().Do(ctx, s.backend, r)
}

// SessionRenew restarts the TTL of a session and returns the session, or none if it has ended.
func (s Stubs) SessionRenew(ctx context.Context, r api.SessionRequest) (api.List[api.Session], error) {
	return SessionRenew().Do(ctx, s.backend, r)
}

// QueryApply creates, changes or deletes a prepared query.
func (s Stubs) QueryApply(ctx context.Context, r api.QueryApplyRequest) (api.QueryApplyResponse, error) {
	return QueryApply().Do(ctx, s.backend, r)
}

// QueryRead lists prepared queries, or returns the one with the request's ID. An unknown ID is an error of kind
// fault.NotFound.
func (s Stubs) QueryRead(ctx context.Context, r api.QueryRequest) (api.List[api.PreparedQuery], error) {
	return QueryRead().Do(ctx, s.backend, r)
}

// QueryExecute returns the instances that match a prepared query.
func (s Stubs) QueryExecute(ctx context.Context, r api.QueryExecuteRequest) (api.QueryExecuteResponse, error) {
	return QueryExecute().Do(ctx, s.backend, r)
}

// QueryExplain returns the prepared query that a name or ID resolves to.
func (s Stubs) QueryExplain(ctx context.Context, r api.QueryExecuteRequest) (api.QueryExplainResponse, error) {
	return QueryExplain().Do(ctx, s.backend, r)
}

// CoordinateUpdate queues the coordinate of a node for a later commit. It may be dropped if the queue is full.
func (s Stubs) CoordinateUpdate(ctx context.Context, r api.CoordinateUpdate) (api.WriteResponse, error) {
	return CoordinateUpdate().Do(ctx, s.backend, r)
}

// CoordinateNodes lists the coordinates of the nodes that the caller may read.
func (s Stubs) CoordinateNodes(ctx context.Context, r api.CoordinateRequest) (api.List[api.NodeCoordinate], error) {
	return CoordinateNodes().Do(ctx, s.backend, r)
}

// CoordinateNode lists the coordinates of one node.
func (s Stubs) CoordinateNode(ctx context.Context, r api.CoordinateRequest) (api.List[api.NodeCoordinate], error) {
	return CoordinateNode().Do(ctx, s.backend, r)
}

// CoordinateDatacenters lists the coordinates of the servers of each datacenter.
func (s Stubs) CoordinateDatacenters(ctx context.Context, r api.QueryOptions) ([]api.DatacenterCoordinates, error) {
	return CoordinateDatacenters().Do(ctx, s.backend, r)
}

// CARoots lists the root certificates of the CA that signs service certificates.
func (s Stubs) CARoots(ctx context.Context, r api.QueryOptions) (api.CARootsResponse, error) {
	return CARoots().Do(ctx, s.backend, r)
}

// CASign creates a certificate for a service.
func (s Stubs) CASign(ctx context.Context, r api.CASignRequest) (api.CASignResponse, error) {
	return CASign().Do(ctx, s.backend, r)
}

// RaftLeader returns the address of the leader's server port, or "" if it is unknown.
func (s Stubs) RaftLeader(ctx context.Context, r api.QueryOptions) (string, error) {
	return RaftLeader().Do(ctx, s.backend, r)
}

// RaftPeers returns the addresses of the servers in the raft group.
func (s Stubs) RaftPeers(ctx context.Context, r api.QueryOptions) ([]string, error) {
	return RaftPeers().Do(ctx, s.backend, r)
}
