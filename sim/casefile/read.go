package casefile

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// Read reads a file's text into a pointer to a struct that holds the defaults. It returns the line
// number of each value. Unknown keys and a second document are errors.
//
// The keys of a struct may have any letter case, and - instead of _. A field's tag "takes" restricts or
// extends its values:
//
//   - word: a word in any letter case; it is converted to lower case
//   - share: a fraction, written as a number, as a percentage such as 5%, or as 200ppm
//   - factor: the same, but ppm and a signed percentage are relative to 1: +10% is 1.1
//   - positive: above zero, if the file gives a value
//   - bandwidth: bits per second, also with a unit such as Mbit
//   - names: a string, or a list whose entries are then joined by commas
//
// A pointer stays nil unless the file gives a value. In place of a struct, a file may give only the value of its
// field with the tag short:"true".
//
// A share field with the tag factor:"KEY=VALUE" is read as a factor if the struct's key KEY has the value VALUE. The
// tag "alias" gives an older key that is still accepted. The fields of an inlined struct count as keys of the enclosing
// struct, as do the keys that an inlined map holds before the call.
//
// Three tags are for error messages: "example" is a valid value, "accepts" describes all of them, and "hint" lists the
// words that people try instead of the key. The tag kind:"true" marks the field for [Options.TakesKey].
func Read(file string, text []byte, into any) (Lines, error) {
	return ReadWith(file, text, into, nil)
}

// ReadWith is like [Read] for the file as the settings change it, in their order.
func ReadWith(file string, text []byte, into any, settings []Setting) (Lines, error) {
	source, err := Options{Settings: settings}.Read(file, text, into)
	return source.Lines, err
}

// Options are the details of reading a file.
type Options struct {
	Settings []Setting // they change the file, in their order
	// TakesKey reports whether a struct of some kind accepts a key, so that errors point to no other. The kind is the value
	// of the struct's field with the tag kind:"true". If TakesKey is nil, each kind accepts all keys.
	TakesKey func(kind, key string) bool
}

// A Source says where and how a file gives its values.
type Source struct {
	Lines   Lines
	Numbers map[string]string // by path: the spelling of a number that may have a fraction, such as "-60%"
}

// Read is like the function [Read], with these options.
func (o Options) Read(file string, text []byte, into any) (Source, error) {
	source, err := o.read(text, into)
	var e *lineError
	switch {
	case errors.As(err, &e) && e.line > 0:
		return Source{}, fmt.Errorf("%s:%d: %s", file, e.line, e.text)
	case err != nil:
		return Source{}, fmt.Errorf("%s: %w", file, err)
	}
	return source, nil
}

func (o Options) read(data []byte, into any) (Source, error) {
	text, err := Text(data)
	if err != nil {
		return Source{}, err
	}
	document, err := parse(text)
	if err != nil {
		return Source{}, err
	}
	d := decoder{lines: Lines{}, anchors: findAnchors(document), numbers: map[string]string{},
		known: keys("", reflect.ValueOf(into).Elem()), takesKey: o.TakesKey}
	for _, s := range o.Settings {
		if document, err = d.apply(document, s); err != nil {
			return Source{}, err
		}
	}
	return Source{d.lines, d.numbers}, d.value("", document, reflect.ValueOf(into).Elem(), "")
}

// Lines maps paths, such as faults[0].kind, to line numbers. That of a value from a [Setting] is negative.
type Lines map[string]int

// Of returns the line of a path or of its nearest parent in the file; 0 if there is none.
func (l Lines) Of(path string) int {
	for path != "" && l[path] == 0 {
		path = path[:max(strings.LastIndexAny(path, ".["), 0)]
	}
	return l[path]
}

// lineError is an error in a file.
type lineError struct {
	line int // 0: the file as a whole
	text string
}

// Error implements error.
func (e *lineError) Error() string { return e.text }

// keys lists the paths of all valid keys in v, such as workload.rate.
func keys(parent string, v reflect.Value) []string {
	for v.Kind() == reflect.Slice || v.Kind() == reflect.Pointer {
		v = reflect.Zero(v.Type().Elem())
	}
	if v.Kind() != reflect.Struct || v.Type() == reflect.TypeFor[Duration]() {
		return nil
	}
	var all []string
	add := func(key string) string {
		path := strings.TrimPrefix(parent+"."+key, ".")
		all = append(all, path)
		return path
	}
	for f, inner := range v.Fields() {
		key, inline, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case key != "":
			all = append(all, keys(add(key), inner)...)
		case inline == "inline" && inner.Kind() == reflect.Map:
			for _, known := range sortedKeys(inner) {
				add(known.String())
			}
		case inline == "inline":
			all = append(all, keys(parent, inner)...)
		}
	}
	return all
}
