package snapshot

import (
	"slices"

	"tribune/impl/api"
	"tribune/impl/internal/acl"
)

// storedToken is the value of an ACLToken record.
type storedToken struct {
	api.ACLToken
	Type  string // "client" or "management" in tokens from before Consul 1.4
	Rules string // legacy tokens have inline rules instead of policies
}

func (r *reader) addToken(t storedToken) error {
	if t.AccessorID == "" || t.Rules != "" {
		// Skip legacy tokens: restoring one without its rules, which may include denials, could grant it more.
		r.Omitted["legacy ACL tokens"]++
		return nil
	}
	t.CreateTime = t.CreateTime.UTC()
	if t.ExpirationTime == nil || t.ExpirationTime.IsZero() {
		t.ExpirationTime = nil
	} else {
		t.ExpirationTime = new(t.ExpirationTime.UTC())
	}
	r.State.ACL.Tokens = append(r.State.ACL.Tokens, t.ACLToken)
	return nil
}

// finishACL completes the ACL state after the last record.
func (r *reader) finishACL() {
	d := &r.State.ACL
	if d.Empty() {
		return
	}
	d.Index = r.Meta.Index
	if !r.FromConsul {
		return
	}
	// The built-in policies differ between releases and editions of Consul, so they get Tribune's rules. Those that the
	// snapshot lacks are not added here, since they are not the source's data; the primary datacenter's leader
	// creates them after a restore.
	for _, builtin := range acl.BuiltinPolicies() {
		i := slices.IndexFunc(d.Policies, func(p api.ACLPolicy) bool { return p.ID == builtin.ID })
		if i >= 0 {
			d.Policies[i].Rules, d.Policies[i].Hash = builtin.Rules, nil
		}
	}
}
