package casefile

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"tribune/impl/text"
)

// DidYouMean returns the end of an error message that suggests the nearest known word, in any
// letter case. It returns "" if there is no near one.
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

// unknown returns the error text for a key that a struct lacks. It suggests the key that was probably meant, or else
// the place where the key belongs, and lists the valid keys. paths lists every valid key of the file.
func unknown(key string, in reflect.Value, paths []string) string {
	var valid []string
	for _, path := range keys("", in) {
		if !strings.Contains(path, ".") {
			valid = append(valid, path)
		}
	}
	list := " (valid here: " + strings.Join(valid, ", ") + ")"
	if meant := hinted(key, in.Type()); meant != "" {
		return fmt.Sprintf("unknown key %q; did you mean %q?%s", key, meant, list)
	}
	var parents []string
	for _, path := range paths {
		switch at := strings.LastIndex(path, "."); {
		case !strings.EqualFold(path[at+1:], key):
		case at < 0:
			return fmt.Sprintf("the key %q belongs at the top level of the file%s", key, list)
		default:
			parents = append(parents, path[:at])
		}
	}
	if len(parents) > 0 {
		return fmt.Sprintf("the key %q does not belong here, but in %s%s", key, strings.Join(parents, " or "), list)
	}
	return fmt.Sprintf("unknown key %q%s%s", key, DidYouMean(key, valid), list)
}

// hinted returns the key of the field whose "hint" tag lists word, or "" if there is none.
func hinted(word string, in reflect.Type) string {
	for _, f := range reflect.VisibleFields(in) {
		if hints, ok := f.Tag.Lookup("hint"); ok && slices.Contains(strings.Split(hints, ","), strings.ToLower(word)) {
			return keyOf(f)
		}
	}
	return ""
}
