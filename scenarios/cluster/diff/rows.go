package diff

import (
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
)

// Lost describes the first row of a store's table that b lacks, or holds with other content; "" if there is none. The
// State of each side is a []any with the table's rows in their order, as pointers to structs of one type.
func Lost(table string, a, b Side) string {
	c := comparison{a.Where, b.Where}
	rows, rest := a.State.([]any), b.State.([]any)
	for i, row := range rows {
		same := slices.IndexFunc(rest, func(other any) bool { return c.storedRows(row, other) == "" })
		if same >= 0 {
			rest = rest[same+1:]
			continue
		}
		key := keyOf(reflect.ValueOf(row), i)
		if len(rest) > 0 && keyOf(reflect.ValueOf(rest[0]), i) == key {
			return fmt.Sprintf("table %s, row %s, %s", table, key, c.storedRows(row, rest[0]))
		}
		return fmt.Sprintf("table %s, row %s exists %s but not %s", table, key, c.a, c.b)
	}
	return ""
}

// storedRows compares two rows of a store. An unexported field holds what was derived from the row, such as a compiled
// expression, which may have no equality. It must only be set in both rows or in neither.
func (c comparison) storedRows(rowA, rowB any) string {
	a, b := reflect.ValueOf(rowA).Elem(), reflect.ValueOf(rowB).Elem()
	for i := range a.NumField() {
		switch f := a.Type().Field(i); {
		case f.Type == reflect.TypeFor[atomic.Value](): // a memo, which readers fill
		case f.IsExported():
			path := f.Name
			if f.Anonymous {
				path = ""
			}
			if d := c.values(path, a.Field(i), b.Field(i), true); d != "" {
				return d
			}
		case a.Field(i).IsZero() != b.Field(i).IsZero():
			return fmt.Sprintf("field %s is not set both %s and %s", f.Name, c.a, c.b)
		}
	}
	return ""
}
