package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// refusal is an error that rejects a request. Most texts are Consul's; clients match on them.
type refusal string

func (r refusal) Error() string { return string(r) }

const (
	errNoNode    refusal = "Missing node registration"
	errNoService refusal = "Missing service registration"
)

// Register applies a registration at an index and returns the affected nodes. It refuses the
// registration, and changes nothing, if, for example, the name or ID belongs to another live node, or a check
// names another node or an unknown service.
func Register(tx *store.Txn, index uint64, r api.RegisterRequest) (affected []string, err error) {
	var w Writer
	if err := w.Register(tx, index, r); err != nil {
		return nil, err
	}
	return w.Affected, nil
}

// Register is like the function [Register].
func (w *Writer) Register(tx *store.Txn, index uint64, r api.RegisterRequest) error {
	err := w.register(tx, index, r)
	if _, ok := errors.AsType[nameReserved](err); ok {
		return fmt.Errorf("failed inserting node: %w", err) // Consul's text, except in a transaction
	}
	return err
}

func (w *Writer) register(tx *store.Txn, index uint64, r api.RegisterRequest) error {
	if r.Service != nil && r.Service.ID == "" {
		s := *r.Service
		s.ID = s.Service
		r.Service = &s
	}
	if err := validate(tx, r); err != nil {
		return err
	}
	w.Affected = append(w.Affected, r.Node)
	if err := w.ensureNode(tx, index, r); err != nil {
		return err
	}
	if r.Service != nil {
		if err := ensureService(tx, index, r.Node, *r.Service); err != nil {
			return err
		}
	}
	for _, c := range checksOf(r) {
		if err := w.ensureCheck(tx, index, c); err != nil {
			return err
		}
	}
	return nil
}

// checksOf returns the checks of a registration, each with its node.
func checksOf(r api.RegisterRequest) []api.HealthCheck {
	all := slices.Clone(r.Checks)
	if r.Check != nil {
		all = slices.Insert(all, 0, *r.Check)
	}
	for i := range all {
		all[i].Node = cmp.Or(all[i].Node, r.Node)
	}
	return all
}

// validate returns the reason to refuse a registration, if there is one. Several commands share a
// transaction and one alone cannot be rolled back, so validate runs before any change.
func validate(tx *store.Txn, r api.RegisterRequest) error {
	holder, renamed, err := conflictingNodes(tx, r)
	if err != nil {
		return err
	}
	if renamed != nil {
		alive, err := Alive(tx, renamed.Node)
		if err != nil {
			return err
		}
		if alive {
			return refusal(fmt.Sprintf("Node ID %s is in use by node %s (%s), which is alive; %s needs an ID of its own",
				r.ID, renamed.Node, renamed.Address, r.Node))
		}
	}
	if r.Replace && r.SkipNodeUpdate && hasOtherID(holder, r.ID) {
		// The agent must register its node again, and all its services.
		return refusal(fmt.Sprintf("Node name %s was taken by node %s (%s)", r.Node, holder.ID, holder.Address))
	}
	if renamed != nil || hasOtherID(holder, r.ID) && !(r.SkipNodeUpdate && feature.WriteRules.Enabled(tx)) {
		if err := checkNameFree(tx, r, holder, renamed != nil); err != nil {
			return err
		}
	}
	for _, c := range checksOf(r) {
		if !sameName(tx, c.Node, r.Node) {
			return refusal(fmt.Sprintf("Node '%s' for check '%s' doesn't match register request node '%s'", c.Node, c.CheckID,
				r.Node))
		}
		if c.ServiceID == "" || r.Service != nil && sameName(tx, r.Service.ID, c.ServiceID) {
			continue
		}
		if s, err := first[instance](tx, services, "id", r.Node, c.ServiceID); err != nil {
			return err
		} else if s == nil || r.Replace && hasOtherID(holder, r.ID) || renamed != nil && s.removedWith(tx, renamed) {
			return unknownService(tx, r, c) // it is missing, or ensureNode is about to remove it
		}
	}
	return nil
}

// unknownService returns the error for a check whose service does not exist. Agents, including those of earlier
// releases, look for the text of ErrNoService. They set Replace, which a leader clears only while not all
// servers are upgraded.
func unknownService(tx *store.Txn, r api.RegisterRequest, c api.HealthCheck) error {
	if r.Replace || !feature.WriteRules.Enabled(tx) {
		return errNoService
	}
	return refusal(fmt.Sprintf("Unknown service ID '%s' for check ID '%s'", c.ServiceID, c.CheckID))
}

// sameName reports whether a and b are spellings of one name. Release 0.1.0 also requires that they match
// by strings.EqualFold.
func sameName(tx *store.Txn, a, b string) bool {
	return names.Equal(a, b) && (!tx.Legacy() || strings.EqualFold(a, b))
}

// keepsName reports whether an entry's new name is a spelling of its old one. Release 0.1.0 decides that
// by strings.EqualFold.
func keepsName(tx *store.Txn, old, name string) bool {
	if tx.Legacy() {
		return strings.EqualFold(old, name)
	}
	return names.Equal(old, name)
}

// removedWith reports whether removing node n also removes the instance. In release 0.1.0 the keys of different
// nodes overlap if a name has a zero byte.
func (i *instance) removedWith(tx *store.Txn, n *api.Node) bool {
	return names.Equal(i.Node, n.Node) ||
		tx.Legacy() && strings.HasPrefix(names.Fold(i.Node+"\x00"+i.ID+"\x00"), names.Fold(n.Node+"\x00"))
}

// conflictingNodes returns holder, the node that has the registration's name, and renamed, the node that has
// its ID (ignoring case) under another name. Either may be nil; with a holder and SkipNodeUpdate, renamed is nil.
func conflictingNodes(tx *store.Txn, r api.RegisterRequest) (holder, renamed *api.Node, err error) {
	if holder, err = first[api.Node](tx, nodes, "id", r.Node); err != nil {
		return nil, nil, err
	}
	if r.ID == "" || holder != nil && (r.SkipNodeUpdate || strings.EqualFold(holder.ID, r.ID)) {
		return holder, nil, nil
	}
	renamed, err = first[api.Node](tx, nodes, "uuid", r.ID)
	return holder, renamed, err
}

// hasOtherID reports whether n exists and its ID differs from id, ignoring case. An empty ID matches any.
func hasOtherID(n *api.Node, id string) bool {
	return n != nil && n.ID != "" && id != "" && !strings.EqualFold(n.ID, id)
}

// nameReserved is the refusal of a name that belongs to another node.
type nameReserved struct{ refusal }

// checkNameFree returns an error if the node that holds a name has a live agent, and so keeps the name.
func checkNameFree(tx *store.Txn, r api.RegisterRequest, holder *api.Node, renames bool) error {
	if holder == nil {
		return nil
	}
	alive, err := Alive(tx, holder.Node)
	if err != nil || !alive {
		return err
	}
	id := strconv.Quote(r.ID)
	if renames {
		id += " (" + r.Address + ")"
	}
	return nameReserved{refusal(fmt.Sprintf(
		"Error while renaming Node ID: %s: Node name %s is reserved by node %s with name %s (%s)",
		id, r.Node, holder.ID, holder.Node, holder.Address))}
}

// Alive reports whether a node has a live agent: its serfHealth check exists and is not critical.
func Alive(tx *store.Txn, node string) (bool, error) {
	serf, err := first[api.HealthCheck](tx, checks, "id", node, api.SerfCheckID)
	return serf != nil && serf.Status != api.HealthCritical, err
}

// first returns the first row found by an index, nil if there is none.
func first[Row any](tx *store.Txn, table, index string, args ...any) (*Row, error) {
	_, row, err := tx.First(table, index, args...)
	if err != nil {
		return nil, fmt.Errorf("catalog: read %s: %w", table, err)
	}
	found, _ := row.(*Row)
	return found, nil
}

// all returns all rows found by an index, in its order.
func all[Row any](tx *store.Txn, table, index string, args ...any) ([]*Row, error) {
	rows, err := tx.Get(table, index, args...)
	if err != nil {
		return nil, fmt.Errorf("catalog: read %s: %w", table, err)
	}
	var found []*Row
	for row := rows.Next(); row != nil; row = rows.Next() {
		found = append(found, row.(*Row))
	}
	return found, nil
}

// put inserts or replaces a row, and advances the table's index and the named indexes to index. With index 0, none
// advances.
func put(tx *store.Txn, index uint64, table string, row any, indexNames ...string) error {
	if err := tx.Insert(table, row); err != nil {
		return fmt.Errorf("catalog: write %s: %w", table, err)
	}
	return bumpIndexes(tx, index, append(indexNames, table)...)
}

func bumpIndexes(tx *store.Txn, index uint64, names ...string) error {
	for _, name := range names {
		if err := tx.SetIndex(name, index); err != nil {
			return err
		}
	}
	return nil
}

// requestedNode returns the node that a registration describes.
func requestedNode(r api.RegisterRequest) api.Node {
	return api.Node{
		ID: r.ID, Node: r.Node, Address: r.Address, Datacenter: r.Datacenter, TaggedAddresses: r.TaggedAddresses,
		Meta: r.NodeMeta,
	}
}

// updatedNode returns the node that a registration makes of old, without its indexes, and reports whether that is a
// change. Only an agent, or the leader on its behalf, changes a node by spelling its name differently.
func updatedNode(tx *store.Txn, old *api.Node, r api.RegisterRequest) (n api.Node, changed bool) {
	n = requestedNode(r)
	if r.KeepMeta {
		n.TaggedAddresses, n.Meta = old.TaggedAddresses, old.Meta
	}
	if !feature.WriteRules.Enabled(tx) {
		if n.ID == "" || strings.EqualFold(n.ID, old.ID) {
			n.ID = old.ID
		}
		return n, n.Node != old.Node || !sameNode(*old, n)
	}
	respelled := n.Node != old.Node && (r.Replace || r.KeepMeta)
	return n, respelled || !sameNode(*old, n) || (n.Meta == nil) != (old.Meta == nil) ||
		(n.TaggedAddresses == nil) != (old.TaggedAddresses == nil)
}

func (w *Writer) ensureNode(tx *store.Txn, index uint64, r api.RegisterRequest) error {
	n := requestedNode(r)
	n.RaftIndex = api.RaftIndex{CreateIndex: index, ModifyIndex: index}
	old, renamed, err := conflictingNodes(tx, r)
	if err != nil || old != nil && r.SkipNodeUpdate {
		return err
	}
	if renamed != nil { // the node has a new name
		n.CreateIndex = renamed.CreateIndex
		w.Affected = append(w.Affected, renamed.Node)
		if err := w.removeNode(tx, index, renamed.Node); err != nil {
			return err
		}
	}
	if r.Replace && hasOtherID(old, r.ID) {
		if err := w.removeNode(tx, index, old.Node); err != nil {
			return err
		}
		old = nil
	}
	if old != nil {
		var changed bool
		if n, changed = updatedNode(tx, old, r); !changed {
			return nil
		}
		n.RaftIndex = api.RaftIndex{CreateIndex: old.CreateIndex, ModifyIndex: index}
		if renamed != nil && feature.WriteRules.Enabled(tx) {
			n.CreateIndex = renamed.CreateIndex // it is that node, under a name that another one had
		}
	}
	if err := put(tx, index, nodes, &n, indexName(nodes, n.Node)); err != nil {
		return err
	}
	return bumpServicesOf(tx, index, n.Node)
}

// sameNode compares two nodes, except for their names and indexes.
func sameNode(a, b api.Node) bool {
	return a.ID == b.ID && a.Address == b.Address && a.Datacenter == b.Datacenter &&
		maps.Equal(a.TaggedAddresses, b.TaggedAddresses) && maps.Equal(a.Meta, b.Meta)
}

// bumpServicesOf bumps the indexes of all services of a node.
func bumpServicesOf(tx *store.Txn, index uint64, node string) error {
	rows, err := all[instance](tx, services, "id_prefix", node)
	if err != nil {
		return err
	}
	for _, i := range rows {
		if err := bumpIndexes(tx, index, indexName(services, i.Service)); err != nil {
			return err
		}
	}
	return nil
}

func ensureService(tx *store.Txn, index uint64, node string, s api.NodeService) error {
	n, err := first[api.Node](tx, nodes, "id", node)
	if err != nil {
		return err
	}
	if s.Weights == (api.Weights{}) {
		s.Weights = api.Weights{Passing: 1, Warning: 1}
	}
	s.Weights = api.Weights{Passing: max(s.Weights.Passing, 1), Warning: max(s.Weights.Warning, 0)}
	row := instance{n.Node, s}
	row.RaftIndex = api.RaftIndex{CreateIndex: index, ModifyIndex: index}
	old, err := first[instance](tx, services, "id", node, s.ID)
	if err != nil {
		return err
	}
	if old != nil {
		row.CreateIndex = old.CreateIndex
		if sameService(tx, old.NodeService, s) {
			return nil
		}
	}
	if err := put(tx, index, services, &row, indexName(services, s.Service), indexName(nodes, node)); err != nil {
		return err
	}
	if old == nil || old.Service == s.Service && slices.Equal(old.Tags, s.Tags) {
		return nil
	}
	if err := syncServiceChecks(tx, index, &row); err != nil {
		return err
	}
	if !keepsName(tx, old.Service, s.Service) {
		return bumpForRemoval(tx, index, old.Service)
	}
	return nil
}

// sameService reports whether registering b in place of a changes nothing. An empty list or map differs from none,
// since some responses show which one is stored; release 0.1.0 keeps the former.
func sameService(tx *store.Txn, a, b api.NodeService) bool {
	sameShape := (a.Tags == nil) == (b.Tags == nil) && (a.Meta == nil) == (b.Meta == nil) &&
		(a.TaggedAddresses == nil) == (b.TaggedAddresses == nil)
	return a.Same(b) && (sameShape || !feature.WriteRules.Enabled(tx))
}

// syncServiceChecks copies the service name and tags of an instance into its checks.
func syncServiceChecks(tx *store.Txn, index uint64, s *instance) error {
	serviceChecks, err := all[api.HealthCheck](tx, checks, "service", s.Node, s.ID)
	if err != nil {
		return err
	}
	for _, old := range serviceChecks {
		c := *old
		c.ServiceName = s.Service
		c.ServiceTags = s.Tags
		c.ModifyIndex = index
		if err := put(tx, index, checks, &c); err != nil {
			return err
		}
	}
	return nil
}

// bumpForRemoval bumps the index of a service that lost an instance. After the last instance, it
// removes the service's index.
func bumpForRemoval(tx *store.Txn, index uint64, service string) error {
	remaining, err := first[instance](tx, services, "name", service)
	if err != nil {
		return err
	}
	if remaining != nil {
		return bumpIndexes(tx, index, indexName(services, service), services)
	}
	if err := tx.DropIndex(indexName(services, service)); err != nil {
		return err
	}
	return bumpIndexes(tx, index, serviceRemovals, services)
}

func (w *Writer) ensureCheck(tx *store.Txn, index uint64, c api.HealthCheck) error {
	n, err := first[api.Node](tx, nodes, "id", c.Node)
	if err != nil {
		return err
	}
	c.Status = cmp.Or(c.Status, api.HealthCritical)
	if c.Status == api.HealthCritical {
		w.Failed = append(w.Failed, CheckKey{c.Node, c.CheckID})
	}
	if c.Definition.SessionName != "" && !feature.WriteRules.Enabled(tx) {
		c.Definition.SessionName = "" // servers of release 0.1.0 do not decode it
	}
	c.Node = n.Node
	c.ServiceName = ""
	c.ServiceTags = nil
	if c.ServiceID != "" {
		s, err := first[instance](tx, services, "id", c.Node, c.ServiceID)
		if err != nil {
			return err
		}
		c.ServiceName, c.ServiceTags = s.Service, s.Tags
	}
	c.RaftIndex = api.RaftIndex{CreateIndex: index, ModifyIndex: index}
	old, err := first[api.HealthCheck](tx, checks, "id", c.Node, c.CheckID)
	if err != nil {
		return err
	}
	c.CriticalTime = criticalTime(tx, index, old, c)
	if old != nil {
		c.CreateIndex = old.CreateIndex
		if sameCheck(*old, c) {
			return nil
		}
	}
	if err := put(tx, index, checks, &c, indexName(nodes, c.Node)); err != nil {
		return err
	}
	if old != nil && old.ServiceName != c.ServiceName {
		if err := bumpForCheck(tx, index, *old); err != nil {
			return err
		}
	}
	return bumpForCheck(tx, index, c)
}

func sameCheck(a, b api.HealthCheck) bool {
	a.RaftIndex, b.RaftIndex = api.RaftIndex{}, api.RaftIndex{}
	sameTags := slices.Equal(a.ServiceTags, b.ServiceTags)
	a.ServiceTags, b.ServiceTags = nil, nil
	return sameTags && a.Node == b.Node && a.CheckID == b.CheckID && a.Name == b.Name && a.Status == b.Status &&
		a.Notes == b.Notes && a.Output == b.Output && a.ServiceID == b.ServiceID && a.ServiceName == b.ServiceName &&
		a.Type == b.Type && a.Interval == b.Interval && a.Timeout == b.Timeout &&
		reflect.DeepEqual(a.Definition, b.Definition)
}

// bumpForCheck bumps the indexes of the services that a check affects: its service or, for a node-level
// check, all services on the node.
func bumpForCheck(tx *store.Txn, index uint64, c api.HealthCheck) error {
	if c.ServiceID == "" {
		return bumpServicesOf(tx, index, c.Node)
	}
	return bumpIndexes(tx, index, indexName(services, c.ServiceName))
}
