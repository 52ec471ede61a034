package delta

import (
	"reflect"
	"testing"
)

// variants returns values of a type that all differ from each other: the zero value, and one for each way to change one
// of its parts. It uses reflection, so that the tests notice a new field.
func variants(t reflect.Type) []reflect.Value {
	all := []reflect.Value{reflect.Zero(t)}
	add := func() reflect.Value {
		all = append(all, reflect.New(t).Elem())
		return all[len(all)-1]
	}
	switch t.Kind() {
	case reflect.String:
		add().SetString("a")
	case reflect.Bool:
		add().SetBool(true)
	case reflect.Int, reflect.Int64:
		add().SetInt(1)
	case reflect.Uint8, reflect.Uint64:
		add().SetUint(1)
	case reflect.Pointer:
		for _, target := range variants(t.Elem()) {
			v := add()
			v.Set(reflect.New(t.Elem()))
			v.Elem().Set(target)
		}
	case reflect.Slice:
		add().Set(reflect.MakeSlice(t, 0, 0))
		for _, element := range variants(t.Elem()) {
			add().Set(reflect.Append(reflect.Zero(t), element))
		}
	case reflect.Map:
		add().Set(reflect.MakeMap(t))
		for _, element := range variants(t.Elem()) {
			v := add()
			v.Set(reflect.MakeMap(t))
			v.SetMapIndex(reflect.ValueOf("key"), element)
		}
	case reflect.Struct:
		for field := range t.Fields() {
			if field.Name == "JSON" {
				continue
			}
			for _, value := range variants(field.Type)[1:] {
				add().FieldByIndex(field.Index).Set(value)
			}
		}
	default:
		panic("no variants of " + t.String())
	}
	return all
}

func checkEqual[T Item](t *testing.T) {
	copies := variants(reflect.TypeFor[T]())
	for i, first := range variants(reflect.TypeFor[T]()) {
		for k, second := range copies {
			a, b := first.Interface().(T), second.Interface().(T)
			if got := equal(&a, &b); got != (i == k) {
				t.Errorf("equal(%#v, %#v) = %t, want %t", a, b, got, i == k)
			}
		}
	}
}

func TestEqualComparesEveryField(t *testing.T) {
	checkEqual[node](t)
	checkEqual[service](t)
	checkEqual[check](t)
	checkEqual[instance](t)
}
