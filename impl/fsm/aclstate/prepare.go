package aclstate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/store"
)

// Consul's limits.
const (
	MinTokenTTL   = time.Minute
	maxPolicyName = 128
	maxRoleName   = 256
)

// invalid returns the error for a bad request. Consul responds to these with status 500.
func invalid(format string, args ...any) error { return fault.New(fault.Internal, format, args...) }

// Prepare turns a client's request into a command for Apply: it validates the fields, and chooses IDs and times.
// Conflicts with stored objects are left to Apply. Prepare does not modify the request's object.
func Prepare(tx *store.Txn, r api.ACLApplyRequest, now time.Time) (api.ACLApplyRequest, error) {
	var err error
	switch {
	case r.Op == api.ACLDelete:
	case r.ACLToken != nil:
		r.ACLToken = new(*r.ACLToken)
		err = prepareToken(r.ACLToken, r.Op, r.TTL, now.UTC())
	case r.Policy != nil:
		r.Policy = new(*r.Policy)
		err = preparePolicy(tx, r.Policy, r.Op)
	case r.Role != nil:
		r.Role = new(*r.Role)
		err = prepareRole(r.Role, r.Op)
	}
	return r, err
}

func prepareToken(t *api.ACLToken, op api.ACLOp, ttl time.Duration, now time.Time) error {
	if t.ExpirationTime != nil && t.ExpirationTime.IsZero() {
		t.ExpirationTime = nil
	}
	if err := prepareGrants(&t.ACLGrants, "token", t.Local); err != nil {
		return err
	}
	switch {
	case op == api.ACLUpdate && ttl != 0:
		return invalid("Cannot change expiration time of %s", t.AccessorID)
	case op == api.ACLUpdate:
		return nil
	case t.AuthMethod != "":
		return invalid("AuthMethod field is disallowed outside of login")
	case ttl < 0:
		return invalid("Token Expiration TTL '%v' should be > 0", ttl)
	case ttl > 0 && t.ExpirationTime != nil:
		return invalid("Token Expiration TTL and Expiration Time cannot both be set")
	case ttl > 0:
		t.ExpirationTime = new(now.Add(ttl))
	}
	if t.ExpirationTime != nil {
		t.ExpirationTime = new(t.ExpirationTime.UTC())
		if left := t.ExpirationTime.Sub(now); left < MinTokenTTL {
			return invalid("ExpirationTime cannot be less than %v in the future (was %v)", MinTokenTTL, left)
		}
		if t.ExpirationTime.Year() > 9999 { // it would have no JSON form, and break every list of tokens
			return invalid("ExpirationTime cannot be after the year 9999")
		}
	}
	t.CreateTime = now
	return cmp.Or(prepareID(&t.AccessorID, "Token: AccessorID"), prepareID(&t.SecretID, "Token: SecretID"))
}

// prepareID validates the ID of a new object, or generates one.
func prepareID(id *string, field string) (err error) {
	if *id == "" {
		*id, err = uuid.GenerateUUID()
		return err
	}
	if _, err := uuid.ParseUUID(*id); err != nil {
		return invalid("Invalid %s - not a valid UUID", field)
	}
	if strings.HasPrefix(*id, acl.ReservedPrefix) {
		return invalid("Invalid %s - UUIDs with the prefix %q are reserved", field, acl.ReservedPrefix)
	}
	return nil
}

func preparePolicy(tx *store.Txn, p *api.ACLPolicy, op api.ACLOp) error {
	var old api.ACLPolicy
	if row := policies.get(tx, p.ID); row != nil {
		old = row.ACLPolicy
	}
	switch {
	case p.Name == "":
		return invalid("Invalid Policy: no Name is set")
	case len(p.Name) > maxPolicyName:
		return invalid("Invalid Policy: invalid Name. Length must be at most %d", maxPolicyName)
	case !acl.ValidPolicyName(p.Name):
		return invalid("Invalid Policy: invalid Name. Only alphanumeric characters, a single '/', '-' and '_' are allowed")
	case strings.HasPrefix(p.Name, "builtin/") && p.Name != old.Name:
		return invalid("Invalid Policy: invalid Name. Names cannot be prefixed with 'builtin/'")
	}
	if p.Rules != old.Rules { // a Consul policy with unknown keywords can still be renamed
		if err := acl.Validate(p.Rules); err != nil {
			return err
		}
	}
	if op == api.ACLUpdate {
		return nil
	}
	return prepareID(&p.ID, "Policy: ID")
}

func prepareRole(r *api.ACLRole, op api.ACLOp) error {
	switch {
	case r.Name == "":
		return invalid("Invalid Role: no Name is set")
	case len(r.Name) > maxRoleName:
		return invalid("Invalid Role: invalid Name. Length must be at most %d", maxRoleName)
	case !acl.ValidName(r.Name):
		return invalid("Invalid Role: invalid Name. Only alphanumeric characters, '-' and '_' are allowed")
	}
	if err := prepareGrants(&r.ACLGrants, "role", false); err != nil || op == api.ACLUpdate {
		return err
	}
	return prepareID(&r.ID, "Role: ID")
}

// prepareGrants validates the identities and templated policies of a token or role, and drops
// duplicates.
func prepareGrants(g *api.ACLGrants, owner string, local bool) error {
	const badName = "%s identity %q has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed"
	for _, s := range g.ServiceIdentities {
		switch {
		case s.ServiceName == "":
			return invalid("Service identity is missing the service name field on this %s", owner)
		case !acl.ValidIdentityName(s.ServiceName):
			return invalid(badName, "Service", s.ServiceName)
		case local && len(s.Datacenters) > 0:
			return invalid("Service identity %q cannot specify a list of datacenters on a local token", s.ServiceName)
		}
	}
	for _, n := range g.NodeIdentities {
		switch {
		case n.NodeName == "":
			return invalid("Node identity is missing the node name field on this %s", owner)
		case n.Datacenter == "":
			return invalid("Node identity is missing the datacenter field on this %s", owner)
		case !acl.ValidIdentityName(n.NodeName):
			return invalid(badName, "Node", n.NodeName)
		}
	}
	templated := slices.Clone(g.TemplatedPolicies)
	for i, p := range templated {
		t, ok := acl.FindTemplate(p.TemplateName)
		if !ok {
			return invalid("no such ACL templated policy with Name %q", p.TemplateName)
		}
		if err := t.CheckArgument(acl.Argument(p)); err != nil {
			return err
		}
		templated[i].TemplateID = t.ID
	}
	g.ServiceIdentities = distinct(g.ServiceIdentities)
	g.NodeIdentities = distinct(g.NodeIdentities)
	g.TemplatedPolicies = distinct(templated)
	return nil
}

// distinct returns a new list without duplicates, keeping the first occurrence of each item.
func distinct[Item any](items []Item) []Item {
	var kept []Item
	seen := map[string]bool{}
	for _, item := range items {
		if key := string(hash(item)); !seen[key] {
			seen[key] = true
			kept = append(kept, item)
		}
	}
	return kept
}
