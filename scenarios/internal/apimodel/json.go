package apimodel

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"unicode"
)

// canonical returns JSON with sorted keys, normalized by prune. Other text is returned as is.
func canonical(text []byte) string { return message{}.canonical(text) }

// canonical returns the canonical form of the part of a response that the model describes: it drops m.ignored and,
// if m.shared is set, the objects of other clients.
func (m message) canonical(text []byte) string {
	v, isJSON := parse(text)
	if !isJSON {
		return string(text)
	}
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

func parse(text []byte) (v any, isJSON bool) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err := d.Decode(&v)
	return v, err == nil && !d.More()
}

const (
	errorField    = "What"  // the error of an operation in a transaction; a denial is reduced to textDenied
	hashField     = "Hash"  // an ACL object's hash, which is ignored because the algorithm is not documented
	shuffledField = "Nodes" // a prepared query's result, which is sorted because the server shuffles it
)

// prune removes hashField and the zero or empty fields from a JSON value, replaces zero or empty map values with null,
// and sorts shuffledField. It reports whether the value is then zero or empty itself. It takes capitalized keys for
// struct fields, and other keys for map keys.
func prune(v any) (empty bool) {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			switch empty, isField := prune(value), key != "" && unicode.IsUpper(rune(key[0])); {
			case empty && isField, key == hashField:
				delete(v, key)
			case empty:
				v[key] = nil
			}
		}
		if text, _ := v[errorField].(string); strings.Contains(text, textDenied) {
			v[errorField] = textDenied
		}
		if list, found := v[shuffledField].([]any); found {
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
