package server

import (
	"context"

	"tribune/impl/api"
	"tribune/impl/internal/request"
)

// Deprecated: These types only repeat the methods of Server. Use Server itself.
type (
	KV           struct{ *Server }
	Catalog      struct{ *Server }
	Sessions     struct{ *Server }
	Transactions struct{ *Server }
	Queries      struct{ *Server }
	Coordinates  struct{ *Server }
	Certificates struct{ *Server }
	Gossip       struct{ *Server }
	Status       struct{ *Server }
)

// deprecatedFields keeps selectors such as s.KV.KVGet compiling.
type deprecatedFields struct {
	KV           KV
	Catalog      Catalog
	Sessions     Sessions
	Transactions Transactions
	Queries      Queries
	Coordinates  Coordinates
	Certificates Certificates
	Gossip       Gossip
	Status       Status
}

func newDeprecatedFields(s *Server) deprecatedFields {
	return deprecatedFields{
		KV{s}, Catalog{s}, Sessions{s}, Transactions{s}, Queries{s}, Coordinates{s}, Certificates{s}, Gossip{s}, Status{s},
	}
}

// Operator has the methods for the raft group, autopilot and catalog usage (Consul API: Operator).
//
// Deprecated: Package httpapi sends these requests to its Config.Backend; set that to the server.
type Operator struct{ server *Server }

// Operator returns the server's Operator API.
//
// Deprecated: See [Operator].
func (s *Server) Operator() Operator { return Operator{s} }

// RaftConfiguration lists the servers of the raft group.
func (o Operator) RaftConfiguration(ctx context.Context, r api.QueryOptions) (api.RaftConfiguration, error) {
	return request.RaftConfiguration().Do(ctx, o.server, r)
}

// RemovePeer removes a server from the raft group. If the server is alive, the leader adds it back.
func (o Operator) RemovePeer(ctx context.Context, r api.RaftPeerRequest) (api.WriteResponse, error) {
	return request.RemovePeer().Do(ctx, o.server, r)
}

// TransferLeadership hands leadership to the server with r.ID or, if that is empty, to the most up-to-date
// other voter.
func (o Operator) TransferLeadership(ctx context.Context, r api.RaftPeerRequest) (api.WriteResponse, error) {
	return request.TransferLeadership().Do(ctx, o.server, r)
}

// Autopilot returns the settings of autopilot.
func (o Operator) Autopilot(ctx context.Context, r api.QueryOptions) (api.AutopilotConfig, error) {
	return request.Autopilot().Do(ctx, o.server, r)
}

// SetAutopilot changes the settings of autopilot.
func (o Operator) SetAutopilot(ctx context.Context, r api.AutopilotApplyRequest) (api.AutopilotApplyResponse, error) {
	return request.SetAutopilot().Do(ctx, o.server, r)
}

// Health returns the health of the servers in the raft group.
func (o Operator) Health(ctx context.Context, r api.QueryOptions) (api.GroupHealth, error) {
	return request.GroupHealth().Do(ctx, o.server, r)
}

// Usage counts the catalog's nodes, services and service instances.
func (o Operator) Usage(ctx context.Context, r api.QueryOptions) (api.UsageResponse, error) {
	return request.Usage().Do(ctx, o.server, r)
}
