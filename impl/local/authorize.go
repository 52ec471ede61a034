package local

import (
	"cmp"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/fsm/authz"
)

// The following methods check a token's permission to change a registration of this agent. If the change
// needs a service or check that is not in the table, the error is of kind fault.NotFound.

// MayChangeService checks permission to deregister a service or put it into maintenance.
func (t *table) MayChangeService(a *acl.Authorizer, id string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := t.services[keyOf(id)]; n != nil && !n.deleted {
		return a.Check(acl.Service, acl.Write, n.Service)
	}
	return errUnknownService(id)
}

// MayChangeCheck checks permission to deregister a check or set its status.
func (t *table) MayChangeCheck(a *acl.Authorizer, id string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c := t.checks[keyOf(id)]; c != nil && !c.deleted {
		return t.mayWrite(a, c.ServiceID)
	}
	return errUnknownCheck(id)
}

// MayAddService checks permission to register a service, and to replace whatever has its ID or the ID
// of one of its checks.
func (t *table) MayAddService(a *acl.Authorizer, d api.ServiceDefinition) error {
	d.ID = cmp.Or(d.ID, d.Name)
	err := authz.Service(a, d.Name, d.Proxy)
	if err == nil && names.Equal(d.ID, api.ServerServiceName) {
		err = a.Check(acl.Service, acl.Write, api.ServerServiceName)
	}
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := t.services[keyOf(d.ID)]; n != nil && !n.deleted {
		err = t.mayWrite(a, n.ID)
	}
	for _, c := range embeddedChecks(d) {
		err = cmp.Or(err, t.mayUseCheckID(a, c.CheckID))
	}
	return err
}

// MayAddCheck checks permission to register a check, and to replace the one with its ID.
func (t *table) MayAddCheck(a *acl.Authorizer, d api.CheckDefinition) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := t.services[keyOf(d.ServiceID)]; d.ServiceID != "" && n == nil {
		return errNoServiceForCheck(d.ServiceID)
	}
	return cmp.Or(t.mayWrite(a, d.ServiceID), t.mayUseCheckID(a, cmp.Or(d.CheckID, d.Name)))
}

// mayUseCheckID checks permission to use a check ID. Reserved IDs need node:write. The caller holds mu.
func (t *table) mayUseCheckID(a *acl.Authorizer, id string) (err error) {
	if names.Equal(id, api.SerfCheckID) || names.Equal(id, api.NodeMaintenanceID) ||
		strings.HasPrefix(names.Fold(id), api.ServiceMaintenance) {
		err = t.mayWrite(a, "")
	}
	if taken := t.checks[keyOf(id)]; taken != nil && !taken.deleted {
		err = cmp.Or(err, t.mayWrite(a, taken.ServiceID))
	}
	return err
}

// mayWrite checks permission to write a service or, if serviceID is empty or unknown, the node. The
// caller holds mu.
func (t *table) mayWrite(a *acl.Authorizer, serviceID string) error {
	if n := t.services[keyOf(serviceID)]; n != nil {
		return a.Check(acl.Service, acl.Write, n.Service)
	}
	return a.Check(acl.Node, acl.Write, t.node.Node)
}
