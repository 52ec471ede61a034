// Package diff describes the first difference between two states by its table, row and field, or between two lists.
package diff

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// A Side is one of two states, such as an *fsm.State: a struct whose slices of structs, at any depth, are its tables.
type Side struct {
	Where string // completes a sentence, such as "on s1" or "in the snapshot"
	State any
}

// First describes the first difference between two states of one type, or returns "" if they are deeply equal:
//
//	table Sessions.Sessions, row ID="4f2a" Node="a1", field TTL is "10s" on s1 and "15s" on s3
func First(a, b Side) string {
	return comparison{a.Where, b.Where}.values("", reflect.ValueOf(a.State), reflect.ValueOf(b.State), false)
}

// comparison holds the Where of both sides.
type comparison struct{ a, b string }

// values compares two values at a path of fields. inRow is set for the fields of a row, whose slices are no tables.
func (c comparison) values(path string, a, b reflect.Value, inRow bool) string {
	if reflect.DeepEqual(a.Interface(), b.Interface()) {
		return ""
	}
	switch kind := a.Kind(); {
	case kind == reflect.Pointer && !a.IsNil() && !b.IsNil():
		return c.values(path, a.Elem(), b.Elem(), inRow)
	case kind == reflect.Struct:
		for i := range a.NumField() {
			f := a.Type().Field(i)
			if !f.IsExported() {
				continue
			}
			fieldPath := path
			if !f.Anonymous {
				fieldPath = strings.TrimPrefix(path+"."+f.Name, ".")
			}
			if d := c.values(fieldPath, a.Field(i), b.Field(i), inRow); d != "" {
				return d
			}
		}
	case kind == reflect.Slice && !inRow && a.Len()+b.Len() > 0 && isRow(a.Type().Elem()):
		return "table " + path + ", " + c.tables(a, b)
	case kind == reflect.Slice && a.Len() == b.Len() && a.Type().Elem().Kind() != reflect.Uint8:
		for i := range a.Len() {
			if d := c.values(fmt.Sprintf("%s[%d]", path, i), a.Index(i), b.Index(i), inRow); d != "" {
				return d
			}
		}
	}
	return fmt.Sprintf("field %s is %s %s and %s %s", path, format(a), c.a, format(b), c.b)
}

func isRow(t reflect.Type) bool {
	return t.Kind() == reflect.Struct || t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct
}

// tables compares two tables that differ.
func (c comparison) tables(a, b reflect.Value) string {
	keysA, keysB := keys(a), keys(b)
	for i := range max(a.Len(), b.Len()) {
		switch {
		case i < a.Len() && i < b.Len() && keysA[i] == keysB[i]:
			if d := c.values("", a.Index(i), b.Index(i), true); d != "" {
				return "row " + keysA[i] + ", " + d
			}
		case i < a.Len() && !slices.Contains(keysB[min(i, b.Len()):], keysA[i]):
			return fmt.Sprintf("row %s exists %s but not %s", keysA[i], c.a, c.b)
		case !slices.Contains(keysA[min(i, a.Len()):], keysB[i]):
			return fmt.Sprintf("row %s exists %s but not %s", keysB[i], c.b, c.a)
		default:
			return fmt.Sprintf("position %d has the row %s %s and the row %s %s", i+1, keysA[i], c.a, keysB[i], c.b)
		}
	}
	return ""
}

func keys(table reflect.Value) []string {
	all := make([]string, table.Len())
	for i := range all {
		all[i] = keyOf(table.Index(i), i)
	}
	return all
}

// keyOf identifies a row by the fields that name it or, without such fields, by its position.
func keyOf(row reflect.Value, position int) string {
	var parts []string
	row = reflect.Indirect(row)
	for _, name := range []string{"Key", "AccessorID", "ID", "Node", "CheckID", "Table", "Name"} {
		if v := row.FieldByName(name); v.Kind() == reflect.String && v.Len() > 0 && (name != "Name" || parts == nil) {
			parts = append(parts, name+"="+format(v))
		}
	}
	return cmp.Or(strings.Join(parts, " "), fmt.Sprint(position+1))
}

// format returns a value as text of limited length.
func format(v reflect.Value) string {
	const limit = 100
	var text string
	switch kind := v.Kind(); {
	case (kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map) && v.IsNil():
		return "nil"
	case kind == reflect.String, kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		text = fmt.Sprintf("%q", v)
	default:
		text = fmt.Sprintf("%+v", reflect.Indirect(v))
	}
	if len(text) > limit {
		return strings.ToValidUTF8(text[:limit], "") + "..."
	}
	return text
}
