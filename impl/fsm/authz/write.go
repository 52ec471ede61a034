// Package authz defines the permissions that most writes to the replicated state need, and which parts of
// a result a token may see. The other checks are in the packages that serve the requests, such as server.
//
// The functions that authorize a command take a store transaction, because the permissions can depend on what is
// overwritten. They run on the leader before it appends a command, and again in the state machine if
// this datacenter stores the token, so they must be deterministic.
package authz

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/query"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
)

// KV authorizes a write to the key/value store.
func KV(_ *store.Txn, a *acl.Authorizer, r api.KVApplyRequest) error {
	if r.Op == api.KVDeleteTree {
		return a.CheckTree(r.Entry.Key)
	}
	return a.Check(acl.Key, acl.Write, r.Entry.Key)
}

// Register authorizes a catalog registration.
func Register(tx *store.Txn, a *acl.Authorizer, r api.RegisterRequest) error {
	checks := r.Checks
	if r.Check != nil {
		checks = append(slices.Clip(checks), *r.Check)
	}
	nodes, err := catalog.ChangedNodes(tx, r)
	if err != nil {
		return err
	}
	if r.Service == nil && len(checks) == 0 {
		nodes = append(nodes, r.Node) // even a no-op adds a log entry, so it must require a permission
	}
	for _, name := range nodes {
		if err := a.Check(acl.Node, acl.Write, name); err != nil {
			return err
		}
	}
	w := catalogWrite{tx: tx, a: a}
	if r.Service != nil {
		if err := w.setService(r.Node, r.Service); err != nil {
			return err
		}
	}
	for i := range checks {
		if err := w.setCheck(r.Node, &checks[i]); err != nil {
			return err
		}
	}
	return nil
}

// Deregister authorizes a removal from the catalog. The permission to write a node covers its services and checks.
func Deregister(tx *store.Txn, a *acl.Authorizer, r api.DeregisterRequest) error {
	w := catalogWrite{tx: tx, a: a}
	switch err := w.node(r.Node); {
	case err != nil && r.ServiceID != "":
		return w.service(r.Node, r.ServiceID)
	case err != nil && r.CheckID != "":
		return w.check(r.Node, r.CheckID)
	default:
		return err
	}
}

// Service checks the permission to register an instance. A proxy receives the traffic of its destination,
// so it needs the permission for that service too.
func Service(a *acl.Authorizer, name string, proxy *api.ServiceProxy) error {
	if err := a.Check(acl.Service, acl.Write, name); err != nil || proxy == nil || proxy.DestinationServiceName == "" {
		return err
	}
	return a.Check(acl.Service, acl.Write, proxy.DestinationServiceName)
}

// Check checks the permission to change an existing health check.
func Check(a *acl.Authorizer, c *api.HealthCheck) error {
	if c.ServiceID != "" {
		return a.Check(acl.Service, acl.Write, c.ServiceName)
	}
	return a.Check(acl.Node, acl.Write, c.Node)
}

// A catalogWrite authorizes the steps of one command. For existing objects it checks the stored
// names: the catalog ignores case and finds services by ID, whereas rules do neither.
type catalogWrite struct {
	tx    *store.Txn
	a     *acl.Authorizer
	added []instanceID // instances that earlier, authorized steps register
}

type instanceID struct{ node, id string }

func newInstanceID(node, id string) instanceID {
	return instanceID{strings.ToLower(node), strings.ToLower(id)}
}

func (w *catalogWrite) node(name string) error { return OnNode(w.tx, w.a, acl.Node, name) }

// service checks the permission to change an instance. One that is neither stored nor in w.added needs node:write.
func (w *catalogWrite) service(node, id string) error {
	if slices.Contains(w.added, newInstanceID(node, id)) {
		return nil
	}
	switch s, err := catalog.FindService(w.tx, node, id); {
	case err != nil:
		return err
	case s != nil:
		return w.a.Check(acl.Service, acl.Write, s.Service)
	}
	if err := w.node(node); err != nil {
		return fmt.Errorf("%w: %w", catalog.ErrNoService, err)
	}
	return nil
}

// check checks the permission to change a health check. If it does not exist, node:write is required.
func (w *catalogWrite) check(node, id string) error {
	switch c, err := catalog.FindCheck(w.tx, node, id); {
	case err != nil:
		return err
	case c != nil:
		return Check(w.a, c)
	}
	return w.node(node)
}

func (w *catalogWrite) setService(node string, s *api.NodeService) error {
	if err := Service(w.a, s.Service, s.Proxy); err != nil {
		return err
	}
	id := cmp.Or(s.ID, s.Service)
	old, err := catalog.FindService(w.tx, node, id)
	if old != nil {
		err = w.a.Check(acl.Service, acl.Write, old.Service)
	}
	if err == nil {
		w.added = append(w.added, newInstanceID(node, id))
	}
	return err
}

func (w *catalogWrite) setCheck(node string, c *api.HealthCheck) error {
	id := cmp.Or(c.CheckID, c.Name)
	old, err := catalog.FindCheck(w.tx, node, id)
	if old != nil {
		err = Check(w.a, old)
	}
	if err == nil && (c.ServiceID == "" || strings.EqualFold(id, api.SerfCheckID)) {
		err = w.node(node) // serfHealth affects the whole node, whatever service it names
	}
	if err == nil && c.ServiceID != "" {
		err = w.service(node, c.ServiceID)
	}
	return err
}

// OnNode checks the permission to write a resource that is named after a node. Node names are case-insensitive
// but rules are not, so it uses the name as stored in the catalog if the node exists.
func OnNode(tx *store.Txn, a *acl.Authorizer, r acl.Resource, node string) error {
	stored, err := catalog.Find(tx, node)
	if err != nil {
		return err
	}
	if stored != nil {
		node = stored.Node
	}
	return a.Check(r, acl.Write, node)
}

// Session authorizes the creation or destruction of a session.
func Session(tx *store.Txn, a *acl.Authorizer, r api.SessionApplyRequest) error {
	if r.Op == api.SessionCreate {
		if err := OnNode(tx, a, acl.Session, r.Session.Node); err != nil {
			return err
		}
	}
	return ExistingSession(tx, a, r.Session.ID)
}

// ExistingSession checks the permission to renew or destroy a session. No permission is needed if it does not exist.
func ExistingSession(tx *store.Txn, a *acl.Authorizer, id string) error {
	s, err := session.Find(tx, id)
	if s == nil {
		return err
	}
	return OnNode(tx, a, acl.Session, s.Node)
}

// Query authorizes a write of a prepared query, under its new and its old name.
func Query(tx *store.Txn, a *acl.Authorizer, r api.QueryApplyRequest) error {
	if r.Op != api.QueryDelete {
		if err := onQuery(a, acl.Write, &r.Query); err != nil {
			return err
		}
	}
	if r.Query.ID != "" {
		_, old, err := query.Read(tx, nil, api.QueryRequest{ID: r.Query.ID})
		if err != nil {
			return err
		}
		if len(old) > 0 {
			return onQuery(a, acl.Write, &old[0])
		}
	}
	// The state machine would also reject the following cases, but only after a caller without any permission
	// had added an entry to the raft log.
	if r.Op != api.QueryCreate {
		return fmt.Errorf("%w: '%s'", query.ErrUnknown, r.Query.ID)
	}
	if protectedOnlyByID(&r.Query) {
		if s, err := session.Find(tx, r.Query.Session); s == nil {
			return cmp.Or(err, fmt.Errorf("raft apply failed: invalid session %q", r.Query.Session))
		}
	}
	return nil
}

// onQuery checks a permission on a prepared query. One that is protected only by its ID needs none.
func onQuery(a *acl.Authorizer, need acl.Level, q *api.PreparedQuery) error {
	if protectedOnlyByID(q) {
		return nil
	}
	return a.Check(acl.Query, need, q.Name)
}

func protectedOnlyByID(q *api.PreparedQuery) bool { return q.Name == "" && q.Template.Type == "" }

// Autopilot authorizes a change of the autopilot configuration.
func Autopilot(_ *store.Txn, a *acl.Authorizer, _ api.AutopilotApplyRequest) error {
	return a.Check(acl.Operator, acl.Write, "")
}

// ACL authorizes a write of a token, policy or role.
func ACL(_ *store.Txn, a *acl.Authorizer, r api.ACLApplyRequest) error {
	if err := a.Check(acl.ACL, acl.Write, ""); err != nil {
		return err
	}
	if r.Op == api.ACLDelete && r.ACLToken != nil && strings.EqualFold(r.ACLToken.AccessorID, a.Accessor()) {
		return fault.New(fault.Internal, "Deletion of the request's authorization token is not permitted")
	}
	return nil
}

// AuthMethod authorizes a write of an auth method or a binding rule.
func AuthMethod(_ *store.Txn, a *acl.Authorizer, _ api.ACLMethodRequest) error {
	return a.Check(acl.ACL, acl.Write, "")
}
