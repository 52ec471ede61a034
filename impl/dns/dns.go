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
