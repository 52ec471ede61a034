package filter

import (
	"cmp"
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// selector is a path from a variable to values of one type.
type selector struct {
	variable int
	steps    []step
	typ      reflect.Type
}

// step leads into a struct, a map or a list.
type step struct {
	index int           // index of a struct field or a list element, or anyElement
	key   reflect.Value // map key
}

const anyElement = -1

// invalidSelector is a path that leads to no field.
type invalidSelector []string

// Error returns Consul's error message.
func (p invalidSelector) Error() string {
	return fmt.Sprintf("Selector %q is not valid", strings.Join(p, "."))
}

// resolve checks a path against the types in scope. With throughList, it may name a field of the
// elements of a list.
func resolve(scope []variable, o operand, throughList bool) (selector, error) {
	if o.path == nil {
		return selector{}, invalidSelector{o.text}
	}
	var sel selector
	start := 0
	for i, v := range scope[1:] {
		if v.name == o.path[0] {
			sel.variable, start = i+1, 1
		}
	}
	sel.typ = indirect(scope[sel.variable].typ)
	for i := start; i < len(o.path); i++ {
		if _, err := strconv.Atoi(o.path[i]); err != nil && throughList && sel.typ.Kind() == reflect.Slice {
			sel.add(step{index: anyElement}, sel.typ.Elem())
		}
		if !sel.enter(o.path[i]) {
			return selector{}, invalidSelector(o.path[:i+1])
		}
	}
	return sel, nil
}

// enter extends the selector by a field, a key or an index, and reports whether its type has one.
func (s *selector) enter(name string) bool {
	switch t := s.typ; t.Kind() {
	case reflect.Struct:
		for f := range t.Fields() {
			if selected, ok := selectorName(f); ok && selected == name {
				s.add(step{index: f.Index[0]}, f.Type)
				return true
			}
		}
	case reflect.Map:
		if key, err := parseValue(t.Key(), name); err == nil {
			s.add(step{key: key}, t.Elem())
			return true
		}
	case reflect.Slice:
		if n, err := strconv.Atoi(name); err == nil && n >= 0 {
			s.add(step{index: n}, t.Elem())
			return true
		}
	}
	return false
}

// selectorName returns the name that selects a field, if there is one. The tag renames a field, or hides it.
func selectorName(f reflect.StructField) (string, bool) {
	tag := f.Tag.Get("bexpr")
	return cmp.Or(tag, f.Name), f.IsExported() && tag != "-"
}

// Selectors lists the selectors of the type Item with up to two names, for a user who has written an invalid one.
// The word KEY stands for a key of a map, and FIELD for a field that lies deeper.
func Selectors[Item any]() []string { return selectorsOf(reflect.TypeFor[Item](), "", 2) }

// selectorsOf returns the selectors that begin with path, which leads to type t, and have up to depth more names.
func selectorsOf(t reflect.Type, path string, depth int) []string {
	t = indirect(t)
	if t.Kind() == reflect.Slice {
		t = indirect(t.Elem())
	}
	switch {
	case t.Kind() == reflect.Map:
		return []string{path + ".KEY"}
	case t.Kind() != reflect.Struct:
		return []string{path}
	case depth == 0:
		return []string{path + ".FIELD"}
	}
	var all []string
	for f := range t.Fields() {
		if name, ok := selectorName(f); ok {
			all = append(all, selectorsOf(f.Type, strings.TrimPrefix(path+"."+name, "."), depth-1)...)
		}
	}
	return all
}

func (s *selector) add(next step, t reflect.Type) {
	s.steps = append(s.steps, next)
	s.typ = indirect(t)
}

func indirect(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

// test reports whether any selected value meets a condition.
func (s *selector) test(vars *variables, cond condition) bool {
	return walk(vars[s.variable], s.steps, cond)
}

func walk(v reflect.Value, steps []step, cond condition) bool {
	for v.Kind() == reflect.Pointer {
		if v.IsNil() && len(steps) > 0 {
			v = reflect.Zero(v.Type().Elem()) // the API shows an absent object, such as Proxy, as empty
		} else {
			v = v.Elem()
		}
	}
	if len(steps) == 0 || !v.IsValid() {
		return cond(v)
	}
	s, rest := steps[0], steps[1:]
	switch {
	case v.Kind() == reflect.Struct:
		return walk(v.Field(s.index), rest, cond)
	case v.Kind() == reflect.Map:
		return walk(v.MapIndex(s.key), rest, cond)
	case s.index == anyElement:
		for i := range v.Len() {
			if walk(v.Index(i), rest, cond) {
				return true
			}
		}
		return false
	case s.index < v.Len():
		return walk(v.Index(s.index), rest, cond)
	}
	return cond(reflect.Value{})
}
