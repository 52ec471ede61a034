// Package filter selects items by a boolean expression over their fields (Consul API: Filtering).
//
//	expression = term { "or" term }
//	term       = factor { "and" factor }
//	factor     = "not" factor | "(" expression ")" | collection | match
//	collection = ( "any" | "all" ) selector "as" name [ "," name ] "{" expression "}"
//	match      = selector ( "==" | "!=" | [ "not" ] ( "contains" | "matches" ) ) value
//	           | selector "is" [ "not" ] ( "empty" | "nil" )
//	           | value [ "not" ] "in" selector
//	selector   = name { "." name | "[" string "]" } | string holding a JSON pointer
//	value      = string | number | name { "." name }
//
// This is the language of github.com/hashicorp/go-bexpr, which the tests use as a reference. The
// library itself is unsuitable: its parser takes exponential time in the depth of parentheses and
// drops the leading slash of a quoted value, and it finds type errors only in the terms that it
// evaluates. Here an expression is compiled against the type of the items, in one pass.
package filter

import (
	"reflect"

	"tribune/impl/base/fault"
)

// Limits on an expression. Package limit has those on its regular expressions.
const (
	maxLength      = 256 << 10 // bytes
	maxDepth       = 1000      // nesting of parentheses, "not", "any" and "all"
	maxCollections = 3         // nested "any" and "all"; each multiplies the work
)

// By returns a function that keeps the items that match an expression; an empty one matches all.
// Outside "any" and "all", a selector may name a field of the elements of a list, such as Checks.Status;
// it matches if any element does. If the expression is invalid for the type Item, By returns an error of
// kind fault.Internal. The returned function never fails.
func By[Item any](expression string) (func([]Item) ([]Item, error), error) {
	if expression == "" {
		return func(all []Item) ([]Item, error) { return all, nil }, nil
	}
	matches, err := compile(expression, reflect.TypeFor[Item]())
	if err != nil {
		return nil, fault.New(fault.Internal, "Failed to create boolean expression evaluator: %w", err)
	}
	return func(all []Item) ([]Item, error) {
		var kept []Item
		var vars variables
		for i := range all {
			vars[0] = reflect.ValueOf(&all[i])
			if matches(&vars) {
				kept = append(kept, all[i])
			}
		}
		return kept, nil
	}, nil
}

// variables holds the item, and then the key and the element of each enclosing collection.
type variables [1 + 2*maxCollections]reflect.Value

// predicate is a compiled expression.
type predicate func(*variables) bool
