package definition

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/go-viper/mapstructure/v2"

	"tribune/impl/fault"
	"tribune/impl/text"
)

// Mistake is a validation error in a definition from a file.
type Mistake struct {
	// Path leads to the error from the root: keys as written, and indexes of lists.
	Path []string
	Err  error // names the service or check, and the key
}

func (m *Mistake) Error() string { return m.Err.Error() }
func (m *Mistake) Unwrap() error { return m.Err }

// within returns an error with its path extended by an outer key. The text, if any, precedes the
// error.
func within(err error, key, text string) *Mistake {
	path := []string{key}
	if inner, ok := err.(*Mistake); ok {
		path = append(path, inner.Path...)
		err = inner.Err
	}
	if text != "" {
		err = fmt.Errorf("%s: %w", text, err)
	}
	return &Mistake{Path: path, Err: err}
}

// unknownField is an unknown key of a body, in Consul's words.
type unknownField string

func (f unknownField) Error() string { return fmt.Sprintf("json: unknown field %q", string(f)) }

// maxErrors ends the search for errors in a file, which may be another kind of document.
const maxErrors = 100

// errorList collects the errors in one definition. For a body, only the first counts, in Consul's
// words.
type errorList struct {
	from Source
	errs []error
}

func (m *errorList) err() error {
	if m.from == Body && len(m.errs) > 0 {
		return m.errs[0]
	}
	return errors.Join(m.errs...)
}

// add records an error in the value of a key. An error that has its own path keeps it.
func (m *errorList) add(key string, err error) {
	for _, e := range fault.All(err) {
		switch _, inner := e.(*Mistake); {
		case m.from == Body && errors.As(e, new(unknownField)):
			m.errs = append(m.errs, e) // in Consul's words
		case m.from == Body:
			m.errs = append(m.errs, fmt.Errorf("%s: %w", key, e))
		case inner:
			m.errs = append(m.errs, within(e, key, ""))
		default:
			m.errs = append(m.errs, within(e, key, key))
		}
	}
}

// decode reads a tree with normalized keys. The original has the keys as written.
func (m *errorList) decode(tree, original map[string]any, into any) {
	if m.from == Body {
		if len(tree) > maxErrors { // more than a definition has, so the first ones include an error
			for _, key := range slices.Sorted(maps.Keys(tree))[maxErrors:] {
				delete(tree, key)
			}
		}
		m.errs = append(m.errs, decode(tree, into, m.from, func(name string, err error) error {
			if err == nil {
				return unknownField(written(name, original))
			}
			return fmt.Errorf("%s: %w", written(name, original), err)
		})...)
		return
	}
	for _, key := range slices.Sorted(maps.Keys(tree)) { // one by one: an error hides others
		if len(m.errs) >= maxErrors {
			return
		}
		m.errs = append(m.errs, decode(map[string]any{key: tree[key]}, into, m.from, func(name string, err error) error {
			name = written(name, original)
			if err == nil && (key == "connect" || key == "proxy") {
				return nil // these keys have no effect here
			}
			if err == nil {
				err = fmt.Errorf("unknown key %q%s", name, text.DidYouMean(name, keysOf(into)))
			} else {
				err = fmt.Errorf("%s: %w", name, describeType(err))
			}
			return &Mistake{strings.Split(name, "."), err}
		})...)
	}
}

// decode reads a tree and returns the result of describe for each error: for a wrong value with its
// error, for an unknown key without one.
func decode(tree map[string]any, into any, from Source, describe func(name string, err error) error) []error {
	var found mapstructure.Metadata
	d, err := mapstructure.NewDecoder(&mapstructure.DecoderConfig{
		Result:     into,
		Metadata:   &found,
		MatchName:  func(key, field string) bool { return strings.EqualFold(strings.ReplaceAll(key, "_", ""), field) },
		DecodeHook: mapstructure.ComposeDecodeHookFunc(verbatim, from.unwrap, from.duration),
	})
	if err != nil {
		return []error{err}
	}
	var errs []error
	limit := maxErrors
	if from == Body {
		limit = 1
	}
	invalid := fault.All(d.Decode(tree))
	for _, e := range invalid[:min(len(invalid), limit)] {
		name := ""
		var wrong *mapstructure.DecodeError
		if errors.As(e, &wrong) {
			name = wrong.Name()
			e = wrong.Unwrap()
		}
		errs = append(errs, describe(name, e))
	}
	slices.Sort(found.Unused)
	for _, name := range found.Unused[:min(len(found.Unused), limit)] {
		errs = append(errs, describe(name, nil))
	}
	return errs
}

// written returns a key as written in the original: "weights.passing" is in "weights".
func written(key string, original map[string]any) string {
	first, rest, nested := strings.Cut(key, ".")
	var spellings []string
	wanted := normalize(first)
	for k := range original {
		if normalize(k) == wanted {
			spellings = append(spellings, k)
		}
	}
	if len(spellings) > 0 {
		first = slices.Min(spellings)
	}
	if nested {
		return first + "." + rest
	}
	return first
}

// describeType describes a value of the wrong type in plain words.
func describeType(err error) error {
	var wrong *mapstructure.UnconvertibleTypeError
	if !errors.As(err, &wrong) {
		return err
	}
	kind := wrong.Expected.Type().String()
	switch wrong.Expected.Kind() {
	case reflect.Int:
		kind = "whole number"
	case reflect.Bool:
		kind = "true or false"
	}
	return fmt.Errorf("%#v is not a %s", wrong.Value, kind)
}

// keysOf lists the keys of a definition in the spelling of files.
func keysOf(definition any) []string {
	keys := []string{"id", "args", "check"}
	words := regexp.MustCompile(`([a-z])([A-Z])|([A-Z])([A-Z][a-z])`)
	fields := reflect.TypeOf(definition).Elem()
	for i := range fields.NumField() {
		keys = append(keys, strings.ToLower(words.ReplaceAllString(fields.Field(i).Name, "${1}${3}_${2}${4}")))
	}
	return keys
}
