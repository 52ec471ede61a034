package checks

import (
	"reflect"
	"slices"
	"testing"

	"tribune/scenarios/spec"
)

func TestEachKeyHasItsRow(t *testing.T) {
	keys := reflect.TypeFor[spec.Checks]()
	for i := range keys.NumField() {
		field := keys.Field(i)
		if field.Type.Kind() != reflect.String {
			continue // a limit
		}
		name := field.Tag.Get("yaml")
		check, ok := Lookup(name)
		if !ok || check.Field == nil {
			t.Errorf("Lookup(%q) has no Field, want a row for Checks.%s", name, field.Name)
			continue
		}
		var expected spec.Checks
		reflect.ValueOf(&expected).Elem().Field(i).SetString(spec.Violated)
		if got := *check.Field(&expected); got != spec.Violated {
			t.Errorf("the Field of %q = %q, want %q from Checks.%s", name, got, spec.Violated, field.Name)
		}
		if slices.Contains(check.Allowed, spec.Violated) && !ExpectViolation(expected) {
			t.Errorf("ExpectViolation(%s: violated) = false, want true", name)
		}
	}
	if ExpectViolation(spec.Defaults().Checks) {
		t.Error("ExpectViolation(the defaults) = true, want false")
	}
}
