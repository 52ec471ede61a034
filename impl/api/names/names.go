// Package names has the one rule by which names and IDs ignore letter case: two are the same if their
// lower-case forms are. The store's indexes follow it, so whatever compares stored names must too.
//
// strings.EqualFold is a different rule: it matches s with ſ, and does not match i with İ.
package names

import "strings"

// Fold returns the form that all spellings of a name share.
func Fold(name string) string { return strings.ToLower(name) }

// Equal reports whether a and b are spellings of one name.
func Equal(a, b string) bool { return a == b || Fold(a) == Fold(b) }
