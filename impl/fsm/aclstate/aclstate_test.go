package aclstate

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/store"
)

// fixture is a store with the built-in objects.
type fixture struct {
	testing.TB
	store *store.Store
	index uint64
	now   time.Time
}

func newFixture(t testing.TB) *fixture {
	s, err := store.New(Tables()...)
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{t, s, 1, time.Unix(1e9, 0)}
	tx := s.Write()
	defer tx.Commit()
	if err := ApplyBatch(tx, f.index, MissingBuiltins(tx, f.now)); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f *fixture) apply(r api.ACLApplyRequest) (api.ACLApplyResponse, error) {
	tx := f.store.Write()
	defer tx.Commit() // also after an error, as in the state machine
	r.Op = cmp.Or(r.Op, api.ACLCreate)
	r, err := Prepare(tx, r, f.now)
	if err != nil {
		return api.ACLApplyResponse{}, err
	}
	f.index++
	return Apply(tx, f.index, r)
}

func (f *fixture) mustApply(r api.ACLApplyRequest) api.ACLApplyResponse {
	f.Helper()
	resp, err := f.apply(r)
	if err != nil {
		f.Fatal(err)
	}
	return resp
}

// createToken creates a token with a TTL of one hour. A new role and policy let it write the named key.
func (f *fixture) createToken(name string) (*api.ACLToken, *api.ACLRole, *api.ACLPolicy) {
	link := []api.ACLLink{{Name: name}}
	p := f.mustApply(api.ACLApplyRequest{
		Policy: &api.ACLPolicy{Name: name, Rules: "key " + name + ` { policy = "write" }`},
	})
	r := f.mustApply(api.ACLApplyRequest{Role: &api.ACLRole{Name: name, ACLGrants: api.ACLGrants{Policies: link}}})
	return f.mustApply(api.ACLApplyRequest{ACLToken: &api.ACLToken{Roles: link}, TTL: time.Hour}).Token, r.Role, p.Policy
}

func (f *fixture) dump() Dump {
	d, err := Export(f.store.Read())
	if err != nil {
		f.Fatal(err)
	}
	return d
}

func (f *fixture) mayWrite(secret, key string) bool {
	_, permissions := Resolve(f.store.Read(), nil, acl.Environment{}, secret)
	return permissions.Allows(acl.Key, acl.Write, key)
}

func TestRejectedCommandsChangeNothing(t *testing.T) {
	f := newFixture(t)
	token, role, policy := f.createToken("a")
	id, before := token.AccessorID, f.dump()
	const update = api.ACLUpdate
	for want, r := range map[string]api.ACLApplyRequest{
		"AccessorID is already in use": {ACLToken: &api.ACLToken{AccessorID: token.SecretID}},
		"SecretID is already in use":   {ACLToken: &api.ACLToken{SecretID: id}},
		"not a valid UUID":             {ACLToken: &api.ACLToken{SecretID: "anonymous"}},
		"after the year 9999":          {ACLToken: &api.ACLToken{ExpirationTime: new(f.now.AddDate(8000, 0, 0))}},
		"No such ACL role":             {ACLToken: &api.ACLToken{Roles: []api.ACLLink{{}}}},
		"SecretID is not permitted":    {Op: update, ACLToken: &api.ACLToken{AccessorID: id, SecretID: "x"}},
		"toggle local":                 {Op: update, ACLToken: &api.ACLToken{AccessorID: id, Local: true}},
		"change expiration":            {Op: update, ACLToken: &api.ACLToken{AccessorID: id, ExpirationTime: &f.now}},
		"is stale":                     {Op: update, CAS: 1, Role: role},
		"already exists":               {Op: update, Policy: &api.ACLPolicy{ID: policy.ID, Name: "Global-Management"}},
		"Changing the Rules":           {Op: update, Policy: &api.ACLPolicy{ID: api.ACLManagementPolicyID, Name: "x"}},
		"unknown keyword":              {Policy: &api.ACLPolicy{Name: "x", Rules: `keys "a" { policy = "deny" }`}},
		"invalid ACL operation":        {Op: api.ACLDelete},
	} {
		if _, err := f.apply(r); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("apply(%+v) = %v, want an error with %q", r, err, want)
		}
		if after := f.dump(); !reflect.DeepEqual(after, before) {
			t.Fatalf("case %q: after apply(), state = %+v, want it unchanged: %+v", want, after, before)
		}
	}
}

func TestLinksFollowIDs(t *testing.T) {
	f := newFixture(t)
	token, role, _ := f.createToken("a")
	check := func(when string, want ...api.ACLLink) {
		got := Tokens(f.store.Read(), api.ACLRequest{ID: token.AccessorID}, f.now)[0].Roles
		if allowed := f.mayWrite(token.SecretID, "a"); !slices.Equal(got, want) || allowed != (want != nil) {
			t.Errorf("%s: roles = %v, allowed = %v; want %v, %v", when, got, allowed, want, want != nil)
		}
	}
	role.Name = "renamed"
	f.mustApply(api.ACLApplyRequest{Op: api.ACLUpdate, Role: role, CAS: role.ModifyIndex})
	saved := f.dump()
	f.mustApply(api.ACLApplyRequest{Op: api.ACLDelete, Role: role})
	f.mustApply(api.ACLApplyRequest{Role: &api.ACLRole{Name: "a", ACLGrants: role.ACLGrants}})
	check("with another role of the old name")
	if err := f.store.Restore(func(tx *store.Txn) error { return Import(tx, saved) }); err != nil {
		t.Fatal(err)
	}
	check("after a restore", api.ACLLink{ID: role.ID, Name: "renamed"})
}

func TestResolveUsesTransactionSnapshot(t *testing.T) {
	f := newFixture(t)
	token, _, policy := f.createToken("a")
	before := f.store.Read()
	f.index = 0 // so that the deletion does not raise the change index
	f.mustApply(api.ACLApplyRequest{Op: api.ACLDelete, Policy: policy})
	after := f.store.Read()
	for i, tx := range []*store.Txn{before, after, before, after} {
		_, permissions := Resolve(tx, nil, acl.Environment{}, token.SecretID)
		if got, want := permissions.Allows(acl.Key, acl.Write, "a"), tx == before; got != want {
			t.Errorf("Resolve call %d (before the policy's deletion: %v): Allows(key:write, a) = %v, want %v",
				i+1, tx == before, got, want)
		}
	}
}

func TestOnlyOneOfTwoBootstrapsApplies(t *testing.T) {
	f := newFixture(t)
	before, tx := f.store.Read(), f.store.Write()
	defer tx.Abort()
	for i, want := range []bool{true, false} {
		b, err := PrepareBootstrap(before, "", 0, f.now)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := ApplyBootstrap(tx, uint64(i+2), b); (err == nil) != want {
			t.Errorf("ApplyBootstrap call %d = %v, want success = %v", i+1, err, want)
		}
	}
}

// BenchmarkResolve resolves one of 10,000 tokens, each with its own role and policy, and checks a permission.
func BenchmarkResolve(b *testing.B) {
	f := newFixture(b)
	var secrets []string
	for i := range 10000 {
		token, _, _ := f.createToken(fmt.Sprint("k", i))
		secrets = append(secrets, token.SecretID)
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		f.mayWrite(secrets[i%len(secrets)], "k1")
	}
}
