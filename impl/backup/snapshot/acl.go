package snapshot

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"tribune/impl/acl"
	"tribune/impl/acl/jwtauth"
	"tribune/impl/api"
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

// storedMethod is the value of an ACLAuthMethod record. Methods of all types are kept, so that their tokens can be
// deleted with them, and so that they survive the way back to Consul.
type storedMethod struct {
	api.ACLAuthMethod
	Config map[string]any // replaces the JSON of the embedded field
}

func (r *reader) addMethod(m storedMethod) (err error) {
	if m.ACLAuthMethod.Config, err = json.Marshal(m.Config); err != nil {
		return fmt.Errorf("the Config of the auth method %q: %w", m.Name, err)
	}
	r.State.ACL.AuthMethods = append(r.State.ACL.AuthMethods, m.ACLAuthMethod)
	return nil
}

func (w *writer) methods(all []api.ACLAuthMethod) {
	for _, m := range all {
		stored := storedMethod{ACLAuthMethod: m}
		w.err = cmp.Or(w.err, json.Unmarshal(m.Config, &stored.Config))
		jwtauth.UseNanoseconds(stored.Config)
		w.record(typeACLMethod, stored)
	}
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
