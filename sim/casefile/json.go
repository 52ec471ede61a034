package casefile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/goccy/go-yaml/ast"
)

// JSON is a value of any form, which the caller of Read interprets. It holds the value as JSON text, with the keys of
// maps in lower case, or is empty.
type JSON string

// ToJSON encodes a value that package json accepts, and panics for any other.
func ToJSON(value any) JSON {
	text, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("casefile: %v", err))
	}
	return JSON(text)
}

// MarshalJSON implements json.Marshaler.
func (j JSON) MarshalJSON() ([]byte, error) {
	if j == "" {
		return []byte("null"), nil
	}
	return []byte(j), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (j *JSON) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	var compact bytes.Buffer
	err := json.Compact(&compact, text)
	*j = JSON(compact.String())
	return err
}

// Decode stores the value in what into points to.
func (j JSON) Decode(into any) error { return json.Unmarshal([]byte(j), into) }

// flowStyle returns the value on one line, with the spaces that YAML expects.
func (j JSON) flowStyle() string {
	var lines bytes.Buffer
	if json.Indent(&lines, []byte(j), "", "") != nil {
		return "null"
	}
	return strings.NewReplacer(",\n", ", ", "\n", "").Replace(lines.String())
}

// json reads a node whose aliases are resolved.
func (d *decoder) json(path string, n ast.Node) (JSON, error) {
	switch n := n.(type) {
	case ast.MapNode:
		var entries map[string]JSON
		err := d.entries(path, n, reflect.ValueOf(&entries).Elem())
		if _, merges := entries["<<"]; merges {
			return "", &lineError{d.lines.Of(path), displayName(path) + " cannot merge maps with <<"}
		}
		return ToJSON(entries), err
	case *ast.SequenceNode:
		var elements []JSON
		err := d.elements(path, n, reflect.ValueOf(&elements).Elem(), "")
		return ToJSON(elements), err
	case *ast.BoolNode:
		return ToJSON(n.Value), nil
	case *ast.IntegerNode:
		return ToJSON(n.Value), nil
	case *ast.FloatNode:
		if number, ok := parseFloat(n, nodeText(n), false); ok {
			return ToJSON(number), nil
		}
	}
	return ToJSON(nodeText(n)), nil
}
