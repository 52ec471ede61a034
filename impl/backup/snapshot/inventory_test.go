package snapshot

import (
	"reflect"
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm"
)

// setEmpty replaces the nil lists and maps in v by empty ones.
func setEmpty(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		setEmpty(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				setEmpty(v.Field(i))
			}
		}
	case reflect.Map:
		if v.IsNil() {
			v.Set(reflect.MakeMap(v.Type()))
		}
	case reflect.Slice:
		if v.IsNil() {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		for i := range v.Len() {
			setEmpty(v.Index(i))
		}
	}
}

func TestEmptyListsEqualAbsentOnes(t *testing.T) {
	for _, name := range []string{fixture, aclFixture} {
		s := must(Read(fromFile(name))).State
		s.ACL.Roles = append(s.ACL.Roles, api.ACLRole{Name: "bare"})
		source := must(NewInventory(s))
		setEmpty(reflect.ValueOf(s))
		if target := must(NewInventory(s)); target.Digest() != source.Digest() {
			t.Errorf("%s: Compare() with empty lists and maps for nil = %+v, want no differences", name, source.Compare(target))
		}
	}
}

func TestEmptyElementsAreDifferences(t *testing.T) {
	seen := map[string]api.Node{}
	for _, meta := range []map[string]string{nil, {"a": ""}, {"b": ""}, {"a": "0"}} {
		var s fsm.State
		s.Catalog.Nodes = []api.Node{{Node: "n", Meta: meta}}
		digest := must(NewInventory(&s)).Digest()
		if other, ok := seen[digest]; ok {
			t.Errorf("Digest() is the same for the metadata %q and %q, want a difference", meta, other.Meta)
		}
		seen[digest] = s.Catalog.Nodes[0]
	}
}
