// Package catalog is the catalog of nodes, services and checks: its tables, and Consul's rules for
// changing and reading them within a store transaction (Consul API: Catalog, Health).
//
// Lookups of node names, service names and IDs are case-insensitive; results preserve the case.
//
// Blocking queries wait on named indexes: one for each of the tables nodes, services and checks, and
// one for each node and each service. The index of a service advances when one of its instances, or
// an instance's node or checks, change. So a change of one service does not wake the watchers of
// another existing one. When a service loses its last instance, its index is removed. Reads of a missing service
// return the index serviceRemovals instead, which advances whenever a service disappears. Likewise, reads of a
// missing node return the index nodeRemovals.
package catalog

import (
	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/store"
)

const (
	nodes           = "nodes"
	services        = "services"
	checks          = "checks"
	serviceRemovals = "extinct" // this name and the next are stored in snapshots
	nodeRemovals    = "gone"
)

// indexName returns the name of the index of one node or one service.
func indexName(table, name string) string { return table + "." + names.Fold(name) }

// instance is a row of the table of services. Rows never change once inserted.
type instance struct {
	Node string
	api.NodeService
}

// Tables returns the schema of this package's tables.
func Tables() []*memdb.TableSchema {
	return []*memdb.TableSchema{
		{Name: nodes, Indexes: map[string]*memdb.IndexSchema{
			"id": unique(func(row any) []string { return []string{row.(*api.Node).Node} }),
			"address": nonUnique("address", func(row any) []string {
				return optionalKey(canonicalIP(row.(*api.Node).Address))
			}),
			"uuid": {Name: "uuid", AllowMissing: true,
				Indexer: store.ByName(func(n *api.Node) string { return n.ID })},
		}},
		{Name: services, Indexes: map[string]*memdb.IndexSchema{
			"id": unique(func(row any) []string { i := row.(*instance); return []string{i.Node, i.ID} }),
			"address": nonUnique("address", func(row any) []string {
				return optionalKey(canonicalIP(row.(*instance).Address))
			}),
			"name": nonUnique("name", func(row any) []string { return []string{row.(*instance).Service} }),
		}},
		{Name: checks, Indexes: map[string]*memdb.IndexSchema{
			"id": unique(func(row any) []string { c := row.(*api.HealthCheck); return []string{c.Node, c.CheckID} }),
			"service": nonUnique("service", func(row any) []string {
				c := row.(*api.HealthCheck)
				return []string{c.Node, c.ServiceID}
			}),
			"name":    nonUnique("name", func(row any) []string { return optionalKey(row.(*api.HealthCheck).ServiceName) }),
			"session": nonUnique("session", sessionKey),
			"state":   nonUnique("state", func(row any) []string { return []string{row.(*api.HealthCheck).Status} }),
		}},
	}
}

// optionalKey returns a key of one part, or none if the part is empty.
func optionalKey(part string) []string {
	if part == "" {
		return nil
	}
	return []string{part}
}

func unique(k store.Key) *memdb.IndexSchema {
	return &memdb.IndexSchema{Name: "id", Unique: true, Indexer: k}
}

func nonUnique(name string, k store.Key) *memdb.IndexSchema {
	return &memdb.IndexSchema{Name: name, AllowMissing: true, Indexer: k}
}
