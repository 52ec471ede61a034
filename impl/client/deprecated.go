package client

import (
	"context"

	"tribune/impl/api"
	"tribune/impl/internal/request"
)

// Authority forwards requests to the servers' certificate authority.
//
// Deprecated: Client has the same methods.
type Authority struct{ Client *Client }

// CARoots lists the root certificates of the CA that signs service certificates.
func (a Authority) CARoots(ctx context.Context, r api.QueryOptions) (api.CARootsResponse, error) {
	return request.CARoots().Do(ctx, a.Client, r)
}

// CASign creates a certificate for a service.
func (a Authority) CASign(ctx context.Context, r api.CASignRequest) (api.CASignResponse, error) {
	return request.CASign().Do(ctx, a.Client, r)
}

// Operator forwards the requests of the operator API to the servers.
//
// Deprecated: Package httpapi sends these requests to its Config.Backend; set that to the client.
type Operator struct{ Client *Client }

// RaftConfiguration lists the servers of the raft group.
func (o Operator) RaftConfiguration(ctx context.Context, r api.QueryOptions) (api.RaftConfiguration, error) {
	return request.RaftConfiguration().Do(ctx, o.Client, r)
}

// RemovePeer removes a server from the raft group. The leader re-adds a server that is still alive.
func (o Operator) RemovePeer(ctx context.Context, r api.RaftPeerRequest) (api.WriteResponse, error) {
	return request.RemovePeer().Do(ctx, o.Client, r)
}

// TransferLeadership hands leadership to the server with the given ID, or without an ID to the most up-to-date
// other voter.
func (o Operator) TransferLeadership(ctx context.Context, r api.RaftPeerRequest) (api.WriteResponse, error) {
	return request.TransferLeadership().Do(ctx, o.Client, r)
}

// Autopilot returns the settings of autopilot.
func (o Operator) Autopilot(ctx context.Context, r api.QueryOptions) (api.AutopilotConfig, error) {
	return request.Autopilot().Do(ctx, o.Client, r)
}

// SetAutopilot changes the settings of autopilot.
func (o Operator) SetAutopilot(ctx context.Context, r api.AutopilotApplyRequest) (api.AutopilotApplyResponse, error) {
	return request.SetAutopilot().Do(ctx, o.Client, r)
}

// Health returns the health of the servers in the raft group.
func (o Operator) Health(ctx context.Context, r api.QueryOptions) (api.GroupHealth, error) {
	return request.GroupHealth().Do(ctx, o.Client, r)
}

// Usage counts the nodes, services and instances in the catalog.
func (o Operator) Usage(ctx context.Context, r api.QueryOptions) (api.UsageResponse, error) {
	return request.Usage().Do(ctx, o.Client, r)
}
