package casefile

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/goccy/go-yaml/ast"
)

// Values of the tag "takes".
const (
	word      = "word"
	fraction  = "share"
	factor    = "factor"
	positive  = "positive"
	bandwidth = "bandwidth"
	nameList  = "names"
)

// displayName returns the name of a value for messages, such as workload.rate. For faults[2].rate it is
// rate, since the line number already identifies the entry.
func displayName(path string) string {
	path = strings.TrimPrefix(path[strings.LastIndex(path, "].")+1:], ".")
	list, _, isEntry := strings.Cut(path, "[")
	switch {
	case path == "":
		return "a file"
	case isEntry:
		return "an entry of " + list
	}
	return path
}

// describeValid describes the valid values of a field for an error message.
func describeValid(t reflect.Type, tag reflect.StructTag) string {
	takes := tag.Get("takes")
	what := "a string"
	switch {
	case tag.Get("accepts") != "":
		return tag.Get("accepts")
	case takes == bandwidth:
		return "bits per second, such as 64000, 100Mbit or 10MB/s"
	case t == reflect.TypeFor[Duration]():
		what = "a duration with a unit"
	case t.Kind() == reflect.Bool:
		return "true or false"
	case tag.Get(factor) != "":
		_, condition, _ := strings.Cut(tag.Get(factor), "=")
		return "a probability such as 0.1 or 10%, or for " + condition + " a factor such as 1.1, +10% or 200ppm"
	case t.Kind() == reflect.Float64 && takes == fraction:
		what = "a number from 0 to 1 or a percentage"
	case t.Kind() == reflect.Float64 && takes == factor:
		return "a factor or a percentage, such as 1.1, 110% or +10%"
	case t.Kind() == reflect.Float64:
		what = "a number"
	case t.Kind() == reflect.Int, t.Kind() == reflect.Int64:
		what = "a whole number"
	case t.Kind() == reflect.Uint64:
		what = "a non-negative whole number"
	case t.Kind() == reflect.Slice:
		what = "a list"
	case t.Kind() == reflect.Array:
		what = fmt.Sprintf("a list of %d", t.Len())
	case t.Kind() == reflect.Struct, t.Kind() == reflect.Map:
		what = "keys and values"
	}
	if takes == positive {
		what = "a positive " + strings.TrimPrefix(what, "a ")
	}
	if value := tag.Get("example"); value != "" && t != reflect.TypeFor[Duration]() {
		return what + ", such as " + value
	}
	return what + ", such as " + example(t, takes)
}

// example returns an example of a type. For a struct it shows up to four fields with the tag
// "example", or else the first two fields.
func example(t reflect.Type, takes string) string {
	if t == reflect.TypeFor[Duration]() {
		return "300ms, 10s or 5m"
	}
	switch t.Kind() {
	case reflect.Bool:
		return "true"
	case reflect.Float64:
		if takes == fraction {
			return "0.05 or 5%"
		}
		return "0.5"
	case reflect.Int, reflect.Int64, reflect.Uint64:
		return "3"
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Int {
			return "[3, 5]"
		}
		return "[" + nestedExample(t.Elem()) + "]"
	case reflect.Array:
		return "[" + strings.Join([]string{nestedExample(t.Elem()), nestedExample(t.Elem())}, ", ") + "]"
	case reflect.Map:
		return "{word: " + nestedExample(t.Elem()) + "}"
	case reflect.Struct:
		return nestedExample(t)
	}
	return "word"
}

// nestedExample returns a single example value of t, for use inside the example of a list, map or struct.
func nestedExample(t reflect.Type) string {
	if t == reflect.TypeFor[Duration]() {
		return "10s"
	}
	if t.Kind() != reflect.Struct {
		return example(t, "")
	}
	var fields, all []string
	for f := range t.Fields() {
		key := keyOf(f)
		if key == "" {
			continue
		}
		if value := f.Tag.Get("example"); value != "" {
			fields = append(fields, key+": "+value)
		}
		all = append(all, key+": "+nestedExample(f.Type))
	}
	if len(fields) == 0 {
		fields = all[:min(len(all), 2)]
	}
	const limit = 4
	return "{" + strings.Join(fields[:min(len(fields), limit)], ", ") + "}"
}

// describeNode describes an invalid value.
func describeNode(n ast.Node) string {
	switch n := n.(type) {
	case ast.MapNode:
		return "keys and values"
	case *ast.SequenceNode:
		return "a list"
	case nil, *ast.NullNode:
		return "nothing"
	default:
		return fmt.Sprintf("%q", excerpt(nodeText(n)))
	}
}
