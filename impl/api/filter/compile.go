package filter

import (
	"fmt"
	"reflect"

	"tribune/impl/base/limit"
)

// compiler parses an expression by recursive descent. After an error its methods return predicates
// that must not be called.
type compiler struct {
	scanner
	scope    []variable // scope[i] describes slot i of a variables array
	depth    int
	patterns limit.Patterns
}

type variable struct {
	name string
	typ  reflect.Type
}

func compile(src string, item reflect.Type) (predicate, error) {
	if len(src) > maxLength {
		return nil, fmt.Errorf("the filter has %d bytes; the limit is %d", len(src), maxLength)
	}
	c := compiler{scanner: scanner{src: src}, scope: []variable{{typ: item}}}
	p := c.expression()
	if c.rest() != "" {
		c.expected(`"and", "or" or the end`)
	}
	return p, c.err
}

func (c *compiler) expression() predicate { return c.sequence("or", c.term) }

func (c *compiler) term() predicate { return c.sequence("and", c.factor) }

// sequence reads operands that are joined by "and" or by "or".
func (c *compiler) sequence(operator string, operand func() predicate) predicate {
	operands := []predicate{operand()}
	for c.accept(operator) {
		operands = append(operands, operand())
	}
	if len(operands) == 1 {
		return operands[0]
	}
	shortCircuit := operator == "or"
	return func(vars *variables) bool {
		for _, p := range operands {
			if p(vars) == shortCircuit {
				return shortCircuit
			}
		}
		return !shortCircuit
	}
}

func (c *compiler) factor() predicate {
	if c.depth > maxDepth {
		c.fail(fmt.Errorf("the filter is nested more than %d deep", maxDepth))
		return nil
	}
	c.depth++
	defer func() { c.depth-- }()
	switch {
	case c.accept("not"):
		p := c.factor()
		return func(vars *variables) bool { return !p(vars) }
	case c.accept("("):
		p := c.expression()
		c.expect(")")
		return p
	}
	isQuantifier := c.peek("any", "all")
	first := c.operand()
	if isQuantifier && !c.peek("in", "not") { // in "all in Tags", all is a value
		return c.collection(first.text == "any")
	}
	return c.match(first)
}

// collection reads what follows "any" or "all".
func (c *compiler) collection(isAny bool) predicate {
	source := c.operand()
	c.expect("as")
	sel, err := resolve(c.scope, source, false)
	if err != nil {
		c.fail(err)
		return nil
	}
	slot := len(c.scope)
	if err := c.bind(source, sel.typ); err != nil {
		c.fail(err)
		return nil
	}
	c.expect("{")
	body := c.expression()
	c.expect("}")
	c.scope = c.scope[:slot]
	return func(vars *variables) bool {
		return sel.test(vars, func(v reflect.Value) bool {
			if !v.IsValid() {
				return !isAny
			}
			for key, element := range v.Seq2() {
				vars[slot], vars[slot+1] = key, element
				if body(vars) == isAny {
					return isAny
				}
			}
			return !isAny
		})
	}
}

// bind reads the names of a collection's key and element, and adds both to the scope. A single name
// is the key of a map, or the element of a list.
func (c *compiler) bind(source operand, t reflect.Type) error {
	if t.Kind() != reflect.Slice && t.Kind() != reflect.Map {
		return fmt.Errorf("%s is not a list or a map", source.text)
	}
	if len(c.scope) == len(variables{}) {
		return fmt.Errorf(`"any" and "all" are nested more than %d deep`, maxCollections)
	}
	key, element := variable{c.name(), reflect.TypeFor[int]()}, variable{"_", t.Elem()}
	if t.Kind() == reflect.Map {
		key.typ = t.Key()
	}
	if c.accept(",") {
		element.name = c.name()
	} else if t.Kind() == reflect.Slice {
		key.name, element.name = element.name, key.name
	}
	if key.name == element.name {
		return fmt.Errorf("%q cannot be used as a placeholder for both the index and the value", key.name)
	}
	c.scope = append(c.scope, key, element)
	return nil
}

// match reads what follows the first operand of a comparison.
func (c *compiler) match(subject operand) predicate {
	var value operand
	var op operator
	negated := c.accept("not")
	switch {
	case c.accept("in"):
		op, value, subject = contains, subject, c.operand()
	case c.accept("contains"):
		op, value = contains, c.operand()
	case c.accept("matches"):
		op, value = c.matches, c.operand()
		if !negated { // as in Consul, a missing key satisfies both `matches ".*"` and every "not matches"
			op = missingIsZero(op)
		}
	case negated:
		c.expected(`"in", "contains" or "matches"`)
	case c.accept("=="):
		op, value = equals, c.operand()
	case c.accept("!="):
		op, value, negated = equals, c.operand(), true
	case c.accept("is"):
		op, negated = isNil, c.accept("not")
		if !c.accept("nil") {
			op = isEmpty
			c.expect("empty")
		}
	default:
		c.expected(`"==", "!=", "is", "not", "in", "contains" or "matches"`)
	}
	if c.err != nil {
		return nil
	}
	sel, err := resolve(c.scope, subject, len(c.scope) == 1)
	if err != nil {
		c.fail(err)
		return nil
	}
	cond, err := op(sel.typ, value.text)
	if err != nil {
		c.fail(fmt.Errorf("selector %q: %w", subject.text, err))
		return nil
	}
	accepts := func(v reflect.Value) bool { return cond(v) != negated }
	return func(vars *variables) bool { return sel.test(vars, accepts) }
}

// missingIsZero returns an operator like op whose conditions take a missing value for the zero value of its type.
func missingIsZero(op operator) operator {
	return func(t reflect.Type, literal string) (condition, error) {
		cond, err := op(t, literal)
		return func(v reflect.Value) bool {
			if !v.IsValid() {
				v = reflect.Zero(t)
			}
			return cond(v)
		}, err
	}
}
