package authz

import (
	"slices"

	"tribune/impl/acl"
	"tribune/impl/api"
)

// Filter returns the items that a token may see. It never modifies items, which may be shared with
// other requests, and copies them only if one is hidden. In that case it calls MarkFiltered.
func Filter[Item any](a *acl.Authorizer, meta *api.QueryMeta, items []Item,
	visible func(*acl.Authorizer, *Item) bool) []Item {
	if !a.Enforcing() {
		return items
	}
	first := 0
	for first < len(items) && visible(a, &items[first]) {
		first++
	}
	if first == len(items) {
		return items
	}
	MarkFiltered(a, meta)
	kept := slices.Clone(items[:first])
	for i := first + 1; i < len(items); i++ {
		if visible(a, &items[i]) {
			kept = append(kept, items[i])
		}
	}
	return kept
}

// InstanceFilter returns a function that reports whether a token may see an instance of a service on a node. If
// not, the function calls MarkFiltered.
func InstanceFilter(a *acl.Authorizer, meta *api.QueryMeta) func(node, service string) bool {
	return func(node, service string) bool {
		visible := a.Allows(acl.Node, acl.Read, node) && a.Allows(acl.Service, acl.Read, service)
		if !visible {
			MarkFiltered(a, meta)
		}
		return visible
	}
}

// MarkFiltered sets meta.ResultsFilteredByACLs, except for anonymous callers, who could otherwise probe
// for names.
func MarkFiltered(a *acl.Authorizer, meta *api.QueryMeta) {
	meta.ResultsFilteredByACLs = !a.Anonymous()
}

// EntryVisible reports whether a token may see an entry of the key/value store.
func EntryVisible(a *acl.Authorizer, e **api.DirEntry) bool {
	return a.Allows(acl.Key, acl.Read, (*e).Key)
}

// NodeVisible reports whether a token may see a node.
func NodeVisible(a *acl.Authorizer, n *api.Node) bool { return a.Allows(acl.Node, acl.Read, n.Node) }

// ServiceVisible reports whether a token may see a service instance. It does not check the node.
func ServiceVisible(a *acl.Authorizer, s *api.NodeService) bool {
	return a.Allows(acl.Service, acl.Read, s.Service)
}

// InstanceVisible reports whether a token may see an instance and its node.
func InstanceVisible(a *acl.Authorizer, s *api.CatalogService) bool {
	return a.Allows(acl.Node, acl.Read, s.Node) && a.Allows(acl.Service, acl.Read, s.ServiceName)
}

// HealthVisible reports whether a token may see an instance with its node and checks.
func HealthVisible(a *acl.Authorizer, n *api.CheckServiceNode) bool {
	return NodeVisible(a, n.Node) && ServiceVisible(a, n.Service)
}

// CheckVisible reports whether a token may see a check of the catalog.
func CheckVisible(a *acl.Authorizer, c *api.HealthCheck) bool {
	namesService := c.ServiceID != "" || c.ServiceName != ""
	return a.Allows(acl.Node, acl.Read, c.Node) && (!namesService || a.Allows(acl.Service, acl.Read, c.ServiceName))
}

// AllChecksVisible reports whether CheckVisible is true for every possible check.
func AllChecksVisible(a *acl.Authorizer) bool {
	return a.AllowsAll(acl.Node, acl.Read, "") && a.AllowsAll(acl.Service, acl.Read, "")
}

// CheckOwnerVisible reports whether a token may see the service of a check or, if it has none, its
// node. Transactions and the agent's endpoints require only that permission.
func CheckOwnerVisible(a *acl.Authorizer, c *api.HealthCheck) bool {
	if c.ServiceID != "" {
		return a.Allows(acl.Service, acl.Read, c.ServiceName)
	}
	return a.Allows(acl.Node, acl.Read, c.Node)
}

// SessionVisible reports whether a token may see a session.
func SessionVisible(a *acl.Authorizer, s *api.Session) bool {
	return a.Allows(acl.Session, acl.Read, s.Node)
}

// CoordinateVisible reports whether a token may see the coordinate of a node.
func CoordinateVisible(a *acl.Authorizer, c *api.NodeCoordinate) bool {
	return a.Allows(acl.Node, acl.Read, c.Node)
}

// FilterQueries is like Filter, for a list of prepared queries, which it may modify. A query that is neither named
// nor a template is protected only by its ID, so it is treated as a secret: not even meta tells that it exists.
func FilterQueries(a *acl.Authorizer, meta *api.QueryMeta, queries []api.PreparedQuery) []api.PreparedQuery {
	if SecretsVisible(a) {
		return queries
	}
	queries = slices.DeleteFunc(queries, func(q api.PreparedQuery) bool { return protectedOnlyByID(&q) })
	return Filter(a, meta, queries, func(a *acl.Authorizer, q *api.PreparedQuery) bool {
		return a.Allows(acl.Query, acl.Read, q.Name)
	})
}

// CheckQueryRead checks the permission to see a prepared query whose ID the caller knows.
func CheckQueryRead(a *acl.Authorizer, q *api.PreparedQuery) error {
	if SecretsVisible(a) {
		return nil
	}
	return onQuery(a, acl.Read, q)
}

// CheckQueryExplain checks the permission to explain a prepared query, which is that to see it in a list.
func CheckQueryExplain(a *acl.Authorizer, q *api.PreparedQuery) error {
	if protectedOnlyByID(q) {
		return a.Check(acl.ACL, acl.Write, "")
	}
	return CheckQueryRead(a, q)
}

// TxnResultVisible reports whether a token may see a result of a transaction.
func TxnResultVisible(a *acl.Authorizer, r *api.TxnResult) bool {
	switch {
	case r.KV != nil:
		return EntryVisible(a, &r.KV)
	case r.Node != nil:
		return NodeVisible(a, r.Node)
	case r.Service != nil:
		return ServiceVisible(a, r.Service)
	}
	return r.Check != nil && CheckOwnerVisible(a, r.Check)
}

// SecretsVisible reports whether a token may see the secrets of other tokens.
func SecretsVisible(a *acl.Authorizer) bool { return a.Allows(acl.ACL, acl.Write, "") }

// Redact hides a secret from a token that may not see it.
func Redact(a *acl.Authorizer, secret *string) {
	if *secret != "" && !SecretsVisible(a) {
		*secret = api.ACLHidden
	}
}
