package casefile

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"tribune/impl/text"
)

// DidYouMean returns the end of an error message that suggests the nearest known word, ignoring
// case. It returns "" if no known word is within an edit distance of 2.
func DidYouMean(word string, known []string) string {
	best, distance := "", 3
	for _, k := range known {
		if len(word)-len(k) >= distance {
			continue // too long to be a misspelling
		}
		if d := text.Distance(strings.ToLower(word), strings.ToLower(k)); d < distance {
			best, distance = k, d
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", best)
}

// unknownKeyMessage returns the error text for a key that struct v lacks. It suggests a key with a matching "hint" tag,
// else the parent under which the key is valid, else a key with a similar spelling. It also lists the keys of v. paths
// lists every valid key of the file.
func unknownKeyMessage(key string, v reflect.Value, paths []string) string {
	var valid []string
	for _, path := range keys("", v) {
		if !strings.Contains(path, ".") {
			valid = append(valid, path)
		}
	}
	list := " (valid here: " + strings.Join(valid, ", ") + ")"
	if hint := hintedKey(key, v.Type()); hint != "" {
		return fmt.Sprintf("unknown key %q; did you mean %q?%s", key, hint, list)
	}
	var parents []string
	for _, path := range paths {
		switch dot := strings.LastIndex(path, "."); {
		case !strings.EqualFold(path[dot+1:], key):
		case dot < 0:
			return fmt.Sprintf("the key %q belongs at the top level of the file%s", key, list)
		default:
			parents = append(parents, path[:dot])
		}
	}
	if len(parents) > 0 {
		return fmt.Sprintf("the key %q does not belong here, but in %s%s", key, strings.Join(parents, " or "), list)
	}
	return fmt.Sprintf("unknown key %q%s%s", key, DidYouMean(key, valid), list)
}

// hintedKey returns the key of the field whose "hint" tag lists word, or "" if there is none.
func hintedKey(word string, t reflect.Type) string {
	for _, f := range reflect.VisibleFields(t) {
		if hints, ok := f.Tag.Lookup("hint"); ok && slices.Contains(strings.Split(hints, ","), strings.ToLower(word)) {
			return keyOf(f)
		}
	}
	return ""
}
