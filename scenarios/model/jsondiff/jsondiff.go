// Package jsondiff describes how the JSON of a response differs from what was expected.
package jsondiff

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tribune/scenarios/model/mismatch"
)

// Parse decodes a JSON value without rounding its numbers.
func Parse(text []byte) (v any, isJSON bool) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err := d.Decode(&v)
	return v, err == nil && !d.More()
}

// Compare returns the first difference between two values from Parse, or nil. A missing field equals null.
func Compare(got, want any) error { return compare("", got, want) }

// compare is like Compare, for the values at a path.
func compare(path string, got, want any) error {
	gotObject, _ := got.(map[string]any)
	wantObject, _ := want.(map[string]any)
	gotList, _ := got.([]any)
	wantList, _ := want.([]any)
	subject := "the body"
	if path != "" {
		subject = "field " + strings.TrimPrefix(path, ".")
	}
	switch {
	case Text(got) == Text(want):
		return nil
	case gotObject != nil && wantObject != nil:
		for _, name := range slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(gotObject)),
			maps.Keys(wantObject)))) {
			if err := compare(path+"."+name, gotObject[name], wantObject[name]); err != nil {
				return err
			}
		}
		return nil
	case len(gotList) != len(wantList):
		for _, item := range gotList {
			if len(gotList) > len(wantList) && !contains(wantList, item) {
				return mismatch.Got("%s has the unexpected item %s", subject, Abbreviate(Text(item))).Want("no such item")
			}
		}
		for _, item := range wantList {
			if !contains(gotList, item) {
				return mismatch.Got("%s lacks the item %s", subject, Abbreviate(Text(item))).Want("it listed")
			}
		}
	case len(gotList) > 0:
		for i := range gotList {
			if err := compare(fmt.Sprintf("%s[%d]", path, i), gotList[i], wantList[i]); err != nil {
				return err
			}
		}
		return nil
	}
	return mismatch.Got("%s is %s", subject, Abbreviate(Text(got))).Want("%s", Abbreviate(Text(want)))
}

func contains(list []any, item any) bool {
	text := Text(item)
	return slices.ContainsFunc(list, func(other any) bool { return Text(other) == text })
}

// Keep removes from the objects in got all fields that the objects at the same places in want lack.
func Keep(got, want any) {
	switch got := got.(type) {
	case map[string]any:
		fields, _ := want.(map[string]any)
		for name := range got {
			if inner, wanted := fields[name]; wanted {
				Keep(got[name], inner)
			} else if fields != nil {
				delete(got, name)
			}
		}
	case []any:
		items, _ := want.([]any)
		for i := range min(len(got), len(items)) {
			Keep(got[i], items[i])
		}
	}
}

// Text returns the JSON of a value from Parse, or "empty" for null.
func Text(v any) string {
	if v == nil {
		return "empty"
	}
	text, _ := json.Marshal(v) // it came from JSON
	return string(text)
}

// Abbreviate shortens a body for a message.
func Abbreviate(text string) string {
	const limit = 240 // bytes
	if len(text) > limit {
		return strings.ToValidUTF8(text[:limit], "") + "..."
	}
	return text
}
