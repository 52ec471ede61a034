//go:build linux

package main

import (
	"context"
	"fmt"
	"net/netip"
)

// operation is a kind of request.
type operation string

// The operations, in the order of the report.
const (
	kvWrite       operation = "KV write"
	kvRead        operation = "KV read, default"
	kvStale       operation = "KV read, stale"
	kvConsistent  operation = "KV read, consistent"
	serviceQuery  operation = "service query"
	dnsQuery      operation = "DNS query"
	registration  operation = "registration, catalog"
	agentRegister operation = "registration, agent"
)

// preparation is an optional request that must succeed once before all others. It is not measured.
const preparation operation = "preparation"

// leadership is a request that succeeds only at the leader. It is not measured.
const leadership operation = "leadership"

// clusterHealth is a request that succeeds only if all servers are healthy. It is not measured.
const clusterHealth operation = "health of the cluster"

func operations() []operation {
	return []operation{kvWrite, kvRead, kvStale, kvConsistent, serviceQuery, dnsQuery, registration, agentRegister}
}

// The data of each cluster.
const (
	keys      = 500 // keys in the KV store
	valueSize = 256 // bytes
	services  = 50
	instances = 10 // instances per service
)

// value returns the value that request n writes. It depends on n, since Tribune skips the update
// when a write repeats the stored value.
func value(n int) []byte { return fmt.Appendf(nil, "%0*d", valueSize, n) }

// request sends the request with number n and checks the response.
type request func(ctx context.Context, n int) error

// client holds dedicated connections to one server.
type client struct {
	requests  map[operation]request // supported operations
	close     func() error
	server    int  // index of its server in the cluster
	shareable bool // its requests may run concurrently, on one connection
}

// system is a server program that can be measured.
type system interface {
	// name is the program's name in the report.
	name() string
	// command returns the command line of one server of a cluster.
	command(cluster []server, i int) []string
	// connect returns a new client.
	connect(srv server) (client, error)
}

// server is the location of a server: an address with free ports, and a directory for its data.
type server struct {
	name  string
	ip    netip.Addr
	ports [4]uint16
	dir   string

	compact bool // the server replaces its log with a snapshot at once
}

// addr returns the server's address with the port of the given index.
func (s server) addr(i int) string { return netip.AddrPortFrom(s.ip, s.ports[i]).String() }
