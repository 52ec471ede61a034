package aclstate

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"tribune/impl/api"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

func applyCommand[Command any](f *fixture, apply func(*store.Txn, uint64, Command) error, c Command) {
	f.Helper()
	tx := f.store.Write()
	defer tx.Commit()
	f.index++
	if err := apply(tx, f.index, c); err != nil {
		f.Fatal(err)
	}
}

// wantListsAt checks which lists have the given index.
func (f *fixture) wantListsAt(index uint64, want ...List) {
	f.Helper()
	got := slices.DeleteFunc(allLists(), func(l List) bool {
		current, err := Index(f.store.Read(), nil, l)
		return err != nil || current != index
	})
	if !slices.Equal(got, want) {
		f.Errorf("lists with the index %d = %v, want %v", index, got, want)
	}
}

func TestEachListHasItsOwnIndex(t *testing.T) {
	f := newFixture(t)
	applyCommand(f, SplitIndex, struct{}{})
	write := func(r api.ACLApplyRequest, changed ...List) api.ACLApplyResponse {
		t.Helper()
		resp := f.mustApply(r)
		f.wantListsAt(f.index, changed...)
		return resp
	}
	local := write(api.ACLApplyRequest{ACLToken: &api.ACLToken{Local: true}}, TokenList).Token
	write(api.ACLApplyRequest{Op: api.ACLDelete, ACLToken: local}, TokenList)
	global := write(api.ACLApplyRequest{ACLToken: &api.ACLToken{}}, TokenList, GlobalTokenList).Token
	write(api.ACLApplyRequest{Op: api.ACLDelete, ACLToken: global}, TokenList, GlobalTokenList)

	policy := write(api.ACLApplyRequest{Policy: &api.ACLPolicy{Name: "p"}}, PolicyList).Policy
	write(api.ACLApplyRequest{Op: api.ACLUpdate, Policy: policy}, PolicyList)
	policy.Name = "renamed"
	write(api.ACLApplyRequest{Op: api.ACLUpdate, Policy: policy}, PolicyList, RoleList, TokenList)
	write(api.ACLApplyRequest{Op: api.ACLDelete, Policy: policy}, PolicyList, RoleList, TokenList)
	applyCommand(f, ApplyBatch, Batch{Policies: []api.ACLPolicy{*policy}})
	f.wantListsAt(f.index, PolicyList, RoleList, TokenList)

	role := write(api.ACLApplyRequest{Role: &api.ACLRole{Name: "r"}}, RoleList).Role
	role.Name = "renamed"
	write(api.ACLApplyRequest{Op: api.ACLUpdate, Role: role}, RoleList, TokenList)
	write(api.ACLApplyRequest{Op: api.ACLDelete, Role: role}, RoleList, TokenList)

	method := &api.ACLAuthMethod{Name: "m"}
	f.applyMethod(api.ACLMethodRequest{Op: api.ACLCreate, Method: method})
	f.wantListsAt(f.index, MethodList)
	f.applyMethod(api.ACLMethodRequest{Op: api.ACLCreate, Rule: &api.ACLBindingRule{ID: "1", AuthMethod: "m"}})
	f.wantListsAt(f.index, RuleList)
	f.applyMethod(api.ACLMethodRequest{Op: api.ACLDelete, Method: method})
	f.wantListsAt(f.index, MethodList, RuleList)
}

func TestNoIndexGoesBackwards(t *testing.T) {
	f := newFixture(t)
	token, _, _ := f.createToken("a")
	shared, beforeUpgrade := f.index, f.dump()
	f.wantListsAt(shared, allLists()...)
	if got := beforeUpgrade.ListIndexes; got != nil {
		t.Errorf("ListIndexes before the upgrade = %v, want nil as on earlier servers", got)
	}
	applyCommand(f, SplitIndex, struct{}{})
	f.wantListsAt(shared, allLists()...)

	f.mustApply(api.ACLApplyRequest{Op: api.ACLDelete, ACLToken: token})
	applyCommand(f, SplitIndex, struct{}{}) // two leaders may both commit it
	f.wantListsAt(shared, PolicyList, RoleList, MethodList, RuleList)

	restore := func(d Dump) {
		err := f.store.Restore(func(tx *store.Txn) error { return errors.Join(feature.Enable(tx, feature.ACLIndexes), Import(tx, d)) })
		if err != nil {
			t.Fatal(err)
		}
	}
	saved := f.dump()
	restore(saved)
	if got := f.dump().ListIndexes; !maps.Equal(got, saved.ListIndexes) {
		t.Errorf("ListIndexes after Import() = %v, want %v", got, saved.ListIndexes)
	}
	restore(beforeUpgrade)
	f.wantListsAt(shared, allLists()...)
}
