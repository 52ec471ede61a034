package apimodel

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"unicode"

	"tribune/scenarios/model/jsondiff"
)

// canonical returns JSON with sorted keys, normalized by prune. Other text is returned as is.
func canonical(text []byte) string {
	v, isJSON := jsondiff.Parse(text)
	if !isJSON {
		return string(text)
	}
	return message{}.canonical(v)
}

// canonical returns the canonical form of the part of a response that the model describes: it drops m.ignored and,
// if m.shared is set, the objects of other clients. It modifies v.
func (m message) canonical(v any) string {
	switch top := v.(type) {
	case map[string]any:
		for key := range top {
			if slices.Contains(m.ignored, key) || m.shared && !strings.Contains(key, Marker) {
				delete(top, key)
			}
		}
	case []any:
		v = slices.DeleteFunc(top, func(item any) bool { return m.shared && !bytes.Contains(marshal(item), []byte(Marker)) })
	}
	if prune(v) && v != false {
		v = nil
	}
	return string(marshal(v))
}

// errorField is the error of an operation in a transaction. A denial is reduced to textDenied.
const errorField = "What"

var (
	undocumentedFields = []string{"Hash", "TemplateID"} // of ACL objects
	unorderedFields    = []string{"Nodes", "Errors"}    // the result of a prepared query; the errors of a transaction
)

// prune removes undocumentedFields and the zero or empty fields from a JSON value, replaces zero or empty map values
// with null, and sorts unorderedFields. It reports whether the value is then zero or empty itself. It takes capitalized
// keys for struct fields, and other keys for map keys.
func prune(v any) (empty bool) {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			switch empty, isField := prune(value), key != "" && unicode.IsUpper(rune(key[0])); {
			case empty && isField, slices.Contains(undocumentedFields, key):
				delete(v, key)
			case empty:
				v[key] = nil
			}
		}
		if text, _ := v[errorField].(string); strings.Contains(text, textDenied) {
			v[errorField] = textDenied
		}
		for _, name := range unorderedFields {
			list, _ := v[name].([]any)
			slices.SortFunc(list, func(a, b any) int { return bytes.Compare(marshal(a), marshal(b)) })
		}
		return len(v) == 0
	case []any:
		for _, item := range v {
			prune(item)
		}
		return len(v) == 0
	}
	return v == nil || v == "" || v == false || v == json.Number("0")
}
