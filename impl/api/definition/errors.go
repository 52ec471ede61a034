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

	"tribune/impl/base/fault"
	"tribune/internal/text"
)

// FieldError is an unknown key or an invalid value in a definition from a file.
type FieldError struct {
	// Path leads to the error from the root: keys, and indexes of lists.
	Path []string
	Err  error // the message, which names the key
}

func (e *FieldError) Error() string { return e.Err.Error() }
func (e *FieldError) Unwrap() error { return e.Err }

// prependPath returns err as a FieldError with key prepended to its path, and prefix, if not empty, prepended
// to its message.
func prependPath(err error, key, prefix string) *FieldError {
	path := []string{key}
	if inner, ok := err.(*FieldError); ok {
		path = append(path, inner.Path...)
		err = inner.Err
	}
	if prefix != "" {
		err = fmt.Errorf("%s: %w", prefix, err)
	}
	return &FieldError{Path: path, Err: err}
}

// unknownField is the error for an unknown key in a request body. Its text is Consul's.
type unknownField string

func (f unknownField) Error() string { return fmt.Sprintf("json: unknown field %q", string(f)) }

// maxErrors limits the errors reported for a file, which may not be a configuration file at all.
const maxErrors = 100

// errorList collects the errors in one definition. For a request body, only the first is reported.
type errorList struct {
	from Source
	errs []error
}

func (l *errorList) err() error {
	if l.from == Body && len(l.errs) > 0 {
		return l.errs[0]
	}
	return errors.Join(l.errs...)
}

// add records an error in the value of a key. For a file, the key is prepended to the error's path.
func (l *errorList) add(key string, err error) {
	for _, e := range fault.All(err) {
		switch _, hasPath := e.(*FieldError); {
		case l.from == Body && errors.As(e, new(unknownField)):
			l.errs = append(l.errs, e) // without a prefix, as in Consul
		case l.from == Body:
			l.errs = append(l.errs, fmt.Errorf("%s: %w", key, e))
		case hasPath:
			l.errs = append(l.errs, prependPath(e, key, ""))
		default:
			l.errs = append(l.errs, prependPath(e, key, key))
		}
	}
}

// decode decodes tree, whose keys are normalized, into the struct that target points to, and records the errors.
// original has the keys as the user wrote them, for error messages.
func (l *errorList) decode(tree, original map[string]any, target any) {
	if l.from == Body {
		if len(tree) > maxErrors { // bound the work: no definition has this many keys, so an unknown one remains
			for _, key := range slices.Sorted(maps.Keys(tree))[maxErrors:] {
				delete(tree, key)
			}
		}
		l.errs = append(l.errs, decode(tree, target, l.from, func(name string, err error) error {
			if err == nil {
				return unknownField(originalKey(name, original))
			}
			return fmt.Errorf("%s: %w", originalKey(name, original), err)
		})...)
		return
	}
	for _, key := range slices.Sorted(maps.Keys(tree)) { // one at a time, so that no error hides another
		if len(l.errs) >= maxErrors {
			return
		}
		l.errs = append(l.errs, decode(map[string]any{key: tree[key]}, target, l.from,
			func(name string, err error) error {
				name = originalKey(name, original)
				if err == nil && (key == "connect" || key == "proxy") {
					return nil // tolerate unknown service mesh settings
				}
				if err == nil {
					err = fmt.Errorf("unknown key %q%s", name, text.DidYouMean(name, suggestedKeys(target)))
				} else {
					err = fmt.Errorf("%s: %w", name, describeType(err))
				}
				return &FieldError{strings.Split(name, "."), err}
			})...)
	}
}

// decode decodes a tree and returns the result of describe for each problem, up to a limit. It passes
// describe the error for an invalid value, and nil for an unknown key; describe returns nil to tolerate that key.
func decode(tree map[string]any, target any, from Source, describe func(name string, err error) error) []error {
	var meta mapstructure.Metadata
	d, err := mapstructure.NewDecoder(&mapstructure.DecoderConfig{
		Result:     target,
		Metadata:   &meta,
		MatchName:  func(key, field string) bool { return strings.EqualFold(strings.ReplaceAll(key, "_", ""), field) },
		DecodeHook: mapstructure.ComposeDecodeHookFunc(verbatim, from.mergeBlocks, from.duration),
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
		var cause *mapstructure.DecodeError
		if errors.As(e, &cause) {
			name = cause.Name()
			e = cause.Unwrap()
		}
		errs = append(errs, describe(name, e))
	}
	slices.Sort(meta.Unused)
	for _, name := range meta.Unused[:min(len(meta.Unused), limit)] {
		if err := describe(name, nil); err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}

// originalKey returns a dotted key with its first element spelled as in original, if it occurs there.
func originalKey(key string, original map[string]any) string {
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

// describeType rewrites the decoder's error for a value of the wrong type in the terms of a configuration file.
func describeType(err error) error {
	var cause *mapstructure.UnconvertibleTypeError
	if !errors.As(err, &cause) {
		return err
	}
	kind := cause.Expected.Type().String()
	switch cause.Expected.Kind() {
	case reflect.Int:
		kind = "whole number"
	case reflect.Bool:
		return fmt.Errorf("%#v is neither true nor false", cause.Value)
	}
	return fmt.Errorf("%#v is not a %s", cause.Value, kind)
}

// suggestedKeys lists the keys to suggest for an unknown one: id, args, check and the fields of a definition in
// snake case.
func suggestedKeys(definition any) []string {
	keys := []string{"id", "args", "check"}
	words := regexp.MustCompile(`([a-z])([A-Z])|([A-Z])([A-Z][a-z])`)
	fields := reflect.TypeOf(definition).Elem()
	for i := range fields.NumField() {
		keys = append(keys, strings.ToLower(words.ReplaceAllString(fields.Field(i).Name, "${1}${3}_${2}${4}")))
	}
	return keys
}
