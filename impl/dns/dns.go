// Package dns is the DNS server of an agent: Consul's DNS interface, by default on port 8600 (Consul
// documentation: DNS interface; DNS parameters of the configuration).
//
// These names are answered. DOMAIN is "consul." by default; DC is a datacenter, which may be written
// DC.dc, or left out for the agent's own:
//
//	[TAG.]NAME.service.DC.DOMAIN        healthy instances of a service
//	_NAME._TAG[.service].DC.DOMAIN      the same (RFC 2782); _tcp matches all instances
//	NAME.service.PORT.port.DC.DOMAIN    those with a named port; also with a tag, or as in RFC 2782
//	NAME.node.DC.DOMAIN                 a node
//	HEX.addr.DC.DOMAIN                  the address encoded by HEX
//	NAME.query.DC.DOMAIN                the result of a prepared query
//	_NAME._tcp.query.DC.DOMAIN          the same
//	DOMAIN                              SOA and NS: the servers
//	...in-addr.arpa., ...ip6.arpa.      the node or the service that has this address
//
// Other names outside DOMAIN go to the recursors, if there are any.
//
// A question about a service or a node passes through four stages: question.go parses the name; lookup.go
// reads the catalog; answer.go builds the records; fit.go builds a message within the client's limits.
// resolve.go finds the addresses of a host name, and targets.go those of many at once.
// settings.go has the settings that they use, and chooses the TTL.
//
// docs/coming-from-consul.md lists the intended differences from Consul.
package dns

import (
	"context"
	"log/slog"
	"net/netip"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/metrics"
)

// Catalog provides the nodes and services.
type Catalog interface {
	HealthOfService(context.Context, api.CatalogRequest) (api.List[api.CheckServiceNode], error)
	NodeServices(context.Context, api.CatalogRequest) (api.NodeServicesResponse, error)
	Nodes(context.Context, api.CatalogRequest) (api.List[api.Node], error)
	Services(context.Context, api.CatalogRequest) (api.ServicesResponse, error)
	ServiceNodes(context.Context, api.CatalogRequest) (api.List[api.CatalogService], error)
}

// Execute runs a prepared query for a client at an address. An error of kind fault.NotFound means
// that the query does not exist.
type Execute func(ctx context.Context, name string, client netip.Addr, o api.QueryOptions) (QueryResult, error)

// QueryResult is the result of a prepared query.
type QueryResult struct {
	Instances  []api.CheckServiceNode // in the order in which to return them
	Datacenter string                 // where the instances are; if empty, the queried datacenter
	TTL        time.Duration          // the query's TTL, or negative if it sets none
	api.QueryMeta
}

// Config holds the settings and dependencies of the server.
type Config struct {
	Bind       []string // each IP:PORT, for UDP and TCP; port 0 picks a free one
	Logger     *slog.Logger
	Datacenter string
	Domain     string // default: "consul."
	AltDomain  string // a second domain, if not empty; answers repeat the domain of the question
	Catalog    Catalog
	Execute    Execute     // nil: no prepared queries
	Isolated   func() bool // reports whether the LAN pool has no live server; may be nil
	Settings   Settings
	Metrics    *metrics.Registry // receives the server's metrics; may be nil

	// Datacenters lists the known datacenters; nil: there are no other datacenters.
	Datacenters func(context.Context) ([]string, error)
	// Translated means that Catalog and Execute return WAN addresses for other datacenters.
	Translated bool
}
