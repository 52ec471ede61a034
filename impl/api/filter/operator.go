package filter

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// condition tests a value. The zero reflect.Value stands for a missing key or element, or a nil
// pointer: it is empty and nil, and equals, contains and matches nothing.
type condition func(reflect.Value) bool

// operator returns the condition that compares values of type t with the text of a literal.
type operator func(t reflect.Type, literal string) (condition, error)

func equals(t reflect.Type, literal string) (condition, error) {
	want, err := parseValue(t, literal)
	return want.Equal, err
}

func contains(t reflect.Type, literal string) (condition, error) {
	switch t.Kind() {
	case reflect.String:
		return func(v reflect.Value) bool { return v.IsValid() && strings.Contains(v.String(), literal) }, nil
	case reflect.Map:
		key, err := parseValue(t.Key(), literal)
		return func(v reflect.Value) bool { return v.IsValid() && v.MapIndex(key).IsValid() }, err
	case reflect.Slice:
		equal, err := equals(indirect(t.Elem()), literal)
		return func(v reflect.Value) bool { return walk(v, []step{{index: anyElement}}, equal) }, err
	}
	return nil, fmt.Errorf("cannot perform in/contains operations on type %s", t.Kind())
}

func isEmpty(t reflect.Type, _ string) (condition, error) {
	switch t.Kind() {
	case reflect.String, reflect.Map, reflect.Slice:
		return func(v reflect.Value) bool { return !v.IsValid() || v.Len() == 0 }, nil
	}
	return nil, fmt.Errorf("cannot perform is-empty operations on type %s", t.Kind())
}

func isNil(t reflect.Type, _ string) (condition, error) {
	nilable := t.Kind() == reflect.Map || t.Kind() == reflect.Slice
	return func(v reflect.Value) bool { return !v.IsValid() || nilable && v.IsNil() }, nil
}

func (c *compiler) matches(t reflect.Type, literal string) (condition, error) {
	if t.Kind() != reflect.String {
		return nil, fmt.Errorf("cannot match type %s against a regular expression", t.Kind())
	}
	re, err := c.patterns.Compile(literal)
	return func(v reflect.Value) bool { return v.IsValid() && re.MatchString(v.String()) }, err
}

// parseValue converts the text of a literal to type t.
func parseValue(t reflect.Type, literal string) (reflect.Value, error) {
	var parsed any = literal
	var err error
	switch zero := reflect.Zero(t); {
	case t.Kind() == reflect.String:
	case t.Kind() == reflect.Bool:
		parsed, err = strconv.ParseBool(literal)
	case zero.CanInt():
		parsed, err = strconv.ParseInt(literal, 0, t.Bits())
	case zero.CanUint():
		parsed, err = strconv.ParseUint(literal, 0, t.Bits())
	case zero.CanFloat():
		parsed, err = strconv.ParseFloat(literal, t.Bits())
	default:
		return reflect.Value{}, fmt.Errorf("cannot compare type %s with a value", t.Kind())
	}
	if err != nil {
		return reflect.Value{}, fmt.Errorf("%q is not a valid %s", literal, t.Kind())
	}
	return reflect.ValueOf(parsed).Convert(t), nil
}
