package client

import (
	"context"

	"tribune/impl/api"
	"tribune/impl/internal/request"
)

// Authority forwards requests to the servers' certificate authority.
type Authority struct{ Client *Client }

// CARoots lists the root certificates of the CA that signs service certificates.
func (a Authority) CARoots(ctx context.Context, r api.QueryOptions) (api.CARootsResponse, error) {
	return request.CARoots().Do(ctx, a.Client, r)
}

// CASign creates a certificate for a service.
func (a Authority) CASign(ctx context.Context, r api.CASignRequest) (api.CASignResponse, error) {
	return request.CASign().Do(ctx, a.Client, r)
}
