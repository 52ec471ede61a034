package casefile

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Write is the inverse of Read: it returns the text of a file for the fields of a struct that have the
// tag "yaml". It omits values equal to those in defaults, a struct of the same type, and zero entries of inlined maps.
// A field with the tag with:"NAME" is not omitted if the field NAME is set.
// A top-level list of structs has one element per line. The comment, of any number of lines, comes first.
func Write(value, defaults any, comment string) []byte {
	var b strings.Builder
	if comment != "" {
		for line := range strings.SplitSeq(strings.TrimSpace(comment), "\n") {
			b.WriteString(strings.TrimRight("# "+line, " ") + "\n")
		}
	}
	eachField(reflect.ValueOf(value), reflect.ValueOf(defaults), func(key string, v, defaults reflect.Value) {
		if v.Kind() != reflect.Slice || v.Type().Elem().Kind() != reflect.Struct || v.Len() == 0 {
			fmt.Fprintf(&b, "%s: %s\n", key, flowStyle(v, defaults))
			return
		}
		b.WriteString(key + ":\n")
		for i := range v.Len() {
			fmt.Fprintf(&b, "  - %s\n", flowStyle(v.Index(i), reflect.Zero(v.Index(i).Type())))
		}
	})
	return []byte(b.String())
}

// eachField calls f with the key of each field that differs from defaults, including fields of inlined
// structs, and with the key of each non-zero entry of an inlined map.
func eachField(value, defaults reflect.Value, f func(key string, v, defaults reflect.Value)) {
	if value.Kind() == reflect.Map {
		for _, key := range sortedKeys(value) {
			if v := value.MapIndex(key); !v.IsZero() {
				f(key.String(), v, reflect.Zero(v.Type()))
			}
		}
		return
	}
	for field, v := range value.Fields() {
		key, option, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		def := defaults.FieldByName(field.Name)
		companion := field.Tag.Get("with")
		switch {
		case !field.IsExported():
		case option == "inline":
			eachField(v, def, f)
		case key == "":
		case !reflect.DeepEqual(v.Interface(), def.Interface()), companion != "" && !value.FieldByName(companion).IsZero():
			f(key, v, def)
		}
	}
}

// sortedKeys returns the sorted keys of a map.
func sortedKeys(m reflect.Value) []reflect.Value {
	keys := m.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
	return keys
}

// flowStyle formats a value on one line, in YAML's flow style. For a struct it leaves out the default values.
func flowStyle(v, defaults reflect.Value) string {
	if d, ok := v.Interface().(Duration); ok {
		text := d.String()
		for _, suffix := range []string{"m0s", "h0m"} {
			if strings.HasSuffix(text, suffix) {
				text = text[:len(text)-2]
			}
		}
		return text
	}
	if j, ok := v.Interface().(JSON); ok {
		return j.flowStyle()
	}
	var parts []string
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return "null"
		}
		return flowStyle(v.Elem(), reflect.Zero(v.Type().Elem()))
	case reflect.Struct:
		eachField(v, defaults, func(key string, v, defaults reflect.Value) {
			parts = append(parts, key+": "+flowStyle(v, defaults))
		})
		if short, ok := shortField(v.Type()); ok && len(parts) == 1 {
			if value := v.FieldByIndex(short.Index); !value.IsZero() {
				return flowStyle(value, reflect.Zero(short.Type))
			}
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case reflect.Map:
		for _, key := range v.MapKeys() {
			parts = append(parts, key.String()+": "+flowStyle(v.MapIndex(key), reflect.Zero(v.Type().Elem())))
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ", ") + "}"
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			parts = append(parts, flowStyle(v.Index(i), reflect.Zero(v.Type().Elem())))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case reflect.String:
		return quoteIfNeeded(v.String())
	}
	return fmt.Sprint(v.Interface())
}

// The patterns of quoteIfNeeded are compiled at their first use, since most processes write no case.
var (
	plainWord   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z/_][\w/.-]*$`) })
	yamlKeyword = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?i:null|true|false|yes|no|on|off|y|n|nan|inf)$`)
	})
)

// quoteIfNeeded quotes a string unless it is a simple word or path that YAML reads as a string.
func quoteIfNeeded(s string) string {
	if strings.Contains(s, `"`) && !strings.ContainsFunc(s, func(r rune) bool { return r == '\'' || !strconv.IsPrint(r) }) {
		return "'" + s + "'" // keeps JSON readable
	}
	if plainWord().MatchString(s) && !yamlKeyword().MatchString(s) {
		return s
	}
	return strconv.Quote(s)
}
