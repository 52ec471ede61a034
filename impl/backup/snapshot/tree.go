package snapshot

import "reflect"

// The functions in this file work on values that were decoded without a schema: trees of
// map[string]any, []any and scalars.

// isEmpty reports whether a tree is nil, a zero scalar, an empty list, or a map of only such trees.
func isEmpty(tree any) bool {
	switch tree := tree.(type) {
	case nil:
		return true
	case []any:
		return len(tree) == 0
	case map[string]any:
		for _, v := range tree {
			if !isEmpty(v) {
				return false
			}
		}
		return true
	}
	return reflect.ValueOf(tree).IsZero()
}

// emptyToNil replaces every string, list and map of length 0 by nil.
func emptyToNil(tree any) any {
	length := 1
	switch tree := tree.(type) {
	case string:
		length = len(tree)
	case []any:
		length = len(tree)
		for i, v := range tree {
			tree[i] = emptyToNil(v)
		}
	case map[string]any:
		length = len(tree)
		for k, v := range tree {
			tree[k] = emptyToNil(v)
		}
	}
	if length == 0 {
		return nil
	}
	return tree
}

// mapLeaves replaces every scalar by the result of f, which also gets the nearest key above it.
func mapLeaves(key string, tree any, f func(key string, leaf any) any) any {
	switch tree := tree.(type) {
	case map[string]any:
		for k, v := range tree {
			tree[k] = mapLeaves(k, v, f)
		}
	case []any:
		for i, v := range tree {
			tree[i] = mapLeaves(key, v, f)
		}
	default:
		return f(key, tree)
	}
	return tree
}

// unknownFields calls report for every non-empty field of a tree that type t lacks. It matches fields by their Go
// names, ignoring struct tags, and does not descend into fields of map type.
func unknownFields(parent string, tree any, t reflect.Type, report func(parent, name string, value any)) {
	switch t.Kind() {
	case reflect.Pointer:
		unknownFields(parent, tree, t.Elem(), report)
	case reflect.Slice:
		elements, _ := tree.([]any)
		for _, v := range elements {
			unknownFields(parent, v, t.Elem(), report)
		}
	case reflect.Struct:
		fields, _ := tree.(map[string]any)
		for name, v := range fields {
			if isEmpty(v) {
				continue
			}
			if field, known := t.FieldByName(name); known {
				unknownFields(parent+"."+name, v, field.Type, report)
			} else {
				report(parent, name, v)
			}
		}
	}
}
