package aclstate

import (
	"errors"
	"testing"

	"tribune/impl/acl/binding"
	"tribune/impl/api"
)

func (f *fixture) applyMethod(r api.ACLMethodRequest) {
	f.Helper()
	tx := f.store.Write()
	defer tx.Commit()
	f.index++
	if _, err := ApplyMethod(tx, f.index, r); err != nil {
		f.Fatalf("ApplyMethod(%+v) = %v, want nil", r, err)
	}
}

// TestChangesDuringLogin changes the state after the leader has prepared a login, and before it is applied.
func TestChangesDuringLogin(t *testing.T) {
	method := &api.ACLAuthMethod{Name: "m"}
	setMethod := api.ACLMethodRequest{Op: api.ACLUpdate, Method: method}
	deleteMethod := api.ACLMethodRequest{Op: api.ACLDelete, Method: method}
	for name, c := range map[string]struct {
		changes    []api.ACLMethodRequest
		deleteRole bool
		want       error
	}{
		"nothing":          {},
		"another method":   {changes: []api.ACLMethodRequest{{Op: api.ACLUpdate, Method: &api.ACLAuthMethod{Name: "m2"}}}},
		"method updated":   {changes: []api.ACLMethodRequest{setMethod}, want: ErrMethodChanged},
		"method deleted":   {changes: []api.ACLMethodRequest{deleteMethod}, want: ErrMethodChanged},
		"method recreated": {changes: []api.ACLMethodRequest{deleteMethod, setMethod}, want: ErrMethodChanged},
		"role deleted":     {deleteRole: true, want: errNothingBound},
	} {
		f := newFixture(t)
		role, err := f.apply(api.ACLApplyRequest{Role: &api.ACLRole{Name: "r"}})
		if err != nil {
			t.Fatal(err)
		}
		f.applyMethod(setMethod)
		f.applyMethod(api.ACLMethodRequest{
			Op: api.ACLCreate, Rule: &api.ACLBindingRule{ID: "1", AuthMethod: "M", BindType: api.ACLBindRole, BindName: "r"},
		})
		login, err := PrepareLogin(f.store.Read(), *AuthMethod(f.store.Read(), "m"), binding.Claims{}, "dc1", "", f.now)
		if err == nil && c.deleteRole {
			_, err = f.apply(api.ACLApplyRequest{Op: api.ACLDelete, Role: role.Role})
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, change := range c.changes {
			f.applyMethod(change)
		}
		tx := f.store.Write()
		_, err = ApplyLogin(tx, f.index+1, login)
		if stored := ByAccessor(tx, login.Token.AccessorID) != nil; !errors.Is(err, c.want) || stored != (c.want == nil) {
			t.Errorf("%s: ApplyLogin() = %v, token stored: %t; want %v", name, err, stored, c.want)
		}
		tx.Abort()
	}
}
