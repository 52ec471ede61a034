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
	"bytes"
	"strings"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
)

const (
	nodes           = "nodes"
	services        = "services"
	checks          = "checks"
	serviceRemovals = "extinct" // this name and the next are stored in snapshots
	nodeRemovals    = "gone"
)

// indexName returns the name of the index of one node or one service.
func indexName(table, name string) string { return table + "." + strings.ToLower(name) }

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
				Indexer: prefixKey{func(row any) []string { return optionalKey(row.(*api.Node).ID) }}},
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
			"name":  nonUnique("name", func(row any) []string { return optionalKey(row.(*api.HealthCheck).ServiceName) }),
			"state": nonUnique("state", func(row any) []string { return []string{row.(*api.HealthCheck).Status} }),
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

func unique(k key) *memdb.IndexSchema {
	return &memdb.IndexSchema{Name: "id", Unique: true, Indexer: k}
}

func nonUnique(name string, k key) *memdb.IndexSchema {
	return &memdb.IndexSchema{Name: name, AllowMissing: true, Indexer: k}
}

// key returns the parts of a row's key. Each part is stored in lower case and terminated by a zero byte,
// so that a prefix search matches whole leading parts. A row with no parts is left out of the index.
type key func(row any) []string

// FromObject implements memdb.SingleIndexer.
func (k key) FromObject(row any) (bool, []byte, error) {
	parts := k(row)
	return len(parts) > 0, encodeKey(parts), nil
}

// FromArgs implements memdb.Indexer.
func (k key) FromArgs(args ...any) ([]byte, error) {
	parts := make([]string, 0, 2) // no key has more than two parts
	for _, a := range args {
		parts = append(parts, a.(string))
	}
	return encodeKey(parts), nil
}

// PrefixFromArgs implements memdb.PrefixIndexer. A prefix consists of whole parts.
func (k key) PrefixFromArgs(args ...any) ([]byte, error) { return k.FromArgs(args...) }

// prefixKey is a key whose last part may be a prefix in prefix searches.
type prefixKey struct{ key }

// PrefixFromArgs implements memdb.PrefixIndexer.
func (k prefixKey) PrefixFromArgs(args ...any) ([]byte, error) {
	full, err := k.FromArgs(args...)
	return bytes.TrimSuffix(full, []byte{0}), err
}

func encodeKey(parts []string) []byte {
	size := len(parts)
	for _, p := range parts {
		size += len(p)
	}
	b := make([]byte, 0, size)
	for _, p := range parts {
		b = append(append(b, strings.ToLower(p)...), 0)
	}
	return b
}
