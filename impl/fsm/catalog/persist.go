package catalog

import (
	"slices"

	"tribune/impl/api"
	"tribune/impl/store"
)

// Dump is the complete content of the tables, sorted, with the indexes for blocking queries.
type Dump struct {
	Nodes    []api.Node
	Services []ServiceOf
	Checks   []api.HealthCheck
	Indexes  []Index
}

// ServiceOf is a service instance in a Dump.
type ServiceOf struct {
	Node string
	api.NodeService
}

// Index is a named index in a Dump.
type Index struct {
	Name  string
	Index uint64
}

// Export returns the content of the tables.
func Export(tx *store.Txn) (Dump, error) {
	ns, err := all[api.Node](tx, nodes, "id_prefix")
	if err != nil {
		return Dump{}, err
	}
	ss, err := all[instance](tx, services, "id_prefix")
	if err != nil {
		return Dump{}, err
	}
	cs, err := all[api.HealthCheck](tx, checks, "id_prefix")
	if err != nil {
		return Dump{}, err
	}
	d := Dump{Nodes: values(ns), Services: slices.Grow([]ServiceOf(nil), len(ss)), Checks: values(cs)}
	for _, s := range ss {
		d.Services = append(d.Services, ServiceOf(*s))
	}
	names := d.IndexNames()
	d.Indexes = make([]Index, 0, len(names))
	for _, name := range names {
		index, err := tx.Index(name)
		if err != nil {
			return Dump{}, err
		}
		d.Indexes = append(d.Indexes, Index{name, index})
	}
	return d, nil
}

// IndexNames returns the sorted names of the catalog-wide indexes and of those of the Dump's nodes and services.
func (d Dump) IndexNames() []string {
	names := make([]string, 0, 5+len(d.Nodes)+len(d.Services))
	names = append(names, nodes, services, checks, serviceRemovals, nodeRemovals)
	for _, n := range d.Nodes {
		names = append(names, indexName(nodes, n.Node))
	}
	for _, s := range d.Services {
		names = append(names, indexName(services, s.Service))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Import fills empty tables with a Dump.
func Import(tx *store.Txn, d Dump) error {
	for i := range d.Nodes {
		if err := put(tx, 0, nodes, &d.Nodes[i]); err != nil {
			return err
		}
	}
	for _, s := range d.Services {
		row := instance(s)
		if err := put(tx, 0, services, &row); err != nil {
			return err
		}
	}
	for i := range d.Checks {
		if err := put(tx, 0, checks, &d.Checks[i]); err != nil {
			return err
		}
	}
	for _, i := range d.Indexes {
		if err := bumpIndexes(tx, i.Index, i.Name); err != nil {
			return err
		}
	}
	return nil
}
