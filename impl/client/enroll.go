package client

import (
	"context"

	"tribune/impl/rpc"
)

// Enroll asks a server for this agent's certificate, and returns it in PEM. After an error, it moves
// that server to the end of the list of known servers.
func (k *Client) Enroll(ctx context.Context, e rpc.Enrollment) (string, error) {
	address := k.servers.pick()
	if address == "" {
		return "", k.errNoServers()
	}
	cert, err := k.rpc.Enroll(ctx, address, e)
	if err != nil {
		k.servers.markFailed(address)
	}
	return cert, err
}
