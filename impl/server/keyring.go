package server

import (
	"context"
	"sync"
	"time"

	"tribune/impl/gossip/keyring"
	"tribune/impl/request"
)

// keyringTimeout is shorter than a client agent's default timeout for reads, so that the agent's caller
// learns which members did not respond.
const keyringTimeout = 13 * time.Second

// keyring performs an operation in the WAN pool, the local LAN pool and the other datacenters' LAN pools,
// and returns the results in that order. With LocalOnly, or without WAN federation, it uses only the local
// LAN pool. A failure in one pool does not stop the others.
func (s *Server) keyring(ctx context.Context, _ *call, r keyring.Request) ([]keyring.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, keyringTimeout)
	defer cancel()
	responses := []keyring.Response{{Datacenter: s.config.Datacenter}}
	if !r.LocalOnly && s.wan.err == nil {
		responses = []keyring.Response{{Datacenter: s.config.Datacenter, WAN: true}, responses[0]}
		for _, dc := range s.otherDatacenters() {
			responses = append(responses, keyring.Response{Datacenter: dc.Name})
		}
	}
	var wg sync.WaitGroup
	for i, pool := range responses {
		wg.Go(func() {
			switch {
			case pool.WAN:
				responses[i] = s.wan.pool.Keyring(ctx, r)
			case pool.Datacenter == s.config.Datacenter:
				responses[i] = s.pool.Keyring(ctx, r)
			default:
				responses[i] = s.remoteKeyring(ctx, pool.Datacenter, r)
			}
			responses[i].Datacenter, responses[i].WAN = pool.Datacenter, pool.WAN
		})
	}
	wg.Wait()
	return responses, nil
}

func (s *Server) remoteKeyring(ctx context.Context, datacenter string, r keyring.Request) keyring.Response {
	r.Datacenter, r.LocalOnly = datacenter, true
	responses, err := request.Keyring().Do(ctx, s, r)
	switch {
	case err != nil:
		return keyring.Response{Error: err.Error()}
	case len(responses) != 1:
		return keyring.Response{Error: "Invalid response"}
	}
	return responses[0]
}
