package casefile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// A Setting gives a key a value, as if the file had it there.
type Setting struct {
	// Key is a path such as workload.rate or faults[0].for. The index + appends to a list; a single value in the
	// file then becomes the list's first element.
	Key   string
	Value string // YAML
}

// String returns the setting as KEY=VALUE.
func (s Setting) String() string { return s.Key + "=" + s.Value }

// settingLine is the line number of what a setting adds. 0 would mean that the key is not given.
const settingLine = -1

var (
	pathPattern = regexp.MustCompile(`^[^.\[\]]+(\.[^.\[\]]+|\[(\d+|\+)\])*$`)
	stepPattern = regexp.MustCompile(`[^.\[\]]+|\[.+?\]`)
)

// apply returns a document with a setting.
func (d *decoder) apply(document ast.Node, s Setting) (ast.Node, error) {
	steps := stepPattern.FindAllString(s.Key, -1)
	if !pathPattern.MatchString(s.Key) || len(steps) > maxDepth {
		return nil, fmt.Errorf("%q is not a key such as workload.rate or faults[0].for", excerpt(s.Key))
	}
	value, err := parseValue(s.Value)
	if err != nil {
		return nil, fmt.Errorf("the value of %s: %v", s.Key, err) // not wrapped: its line is not one of the file
	}
	if document, err = d.replace(document, steps, value); err != nil {
		return nil, fmt.Errorf("%s: %w", s.Key, err)
	}
	return document, nil
}

// parseValue parses the value of a setting. Its nodes are in no line of the file.
func parseValue(value string) (ast.Node, error) {
	text, err := Text([]byte(value))
	if err != nil {
		return nil, err
	}
	node, err := parse(text)
	if err != nil {
		return nil, err
	}
	ast.Walk(lineEraser{}, node)
	return node, nil
}

type lineEraser struct{}

// Visit implements ast.Visitor.
func (e lineEraser) Visit(n ast.Node) ast.Visitor {
	if n != nil && n.GetToken() != nil {
		n.GetToken().Position = &token.Position{Line: settingLine, Column: 1}
	}
	return e
}

// newToken returns a token that is in no line of the file.
func newToken(text string) *token.Token {
	return token.String(text, text, &token.Position{Line: settingLine, Column: 1})
}

// replace returns n, which is nil if the file lacks it, with value at a path. It copies the nodes on the path, since
// aliases elsewhere may refer to them.
func (d *decoder) replace(n ast.Node, path []string, value ast.Node) (ast.Node, error) {
	if len(path) == 0 {
		return value, nil
	}
	n, err := d.resolve(n)
	if err != nil {
		return nil, err
	}
	if _, null := n.(*ast.NullNode); null {
		n = nil
	}
	if _, isList := n.(*ast.SequenceNode); isList || strings.HasPrefix(path[0], "[") {
		return d.replaceInList(n, path, value)
	}
	return d.replaceInMap(n, path, value)
}

func (d *decoder) replaceInList(n ast.Node, path []string, value ast.Node) (ast.Node, error) {
	list := ast.Sequence(newToken("["), true)
	switch n := n.(type) {
	case nil:
	case *ast.SequenceNode:
		list.Start = n.Start
		list.Values = slices.Clone(n.Values)
	default:
		list.Values = []ast.Node{n}
	}
	i, err := strconv.Atoi(strings.Trim(path[0], "[]"))
	switch {
	case path[0] == "[+]":
		i = len(list.Values)
		list.Values = append(list.Values, nil)
	case len(list.Values) == 0:
		return nil, errors.New("the file has no element there; [+] adds one")
	case err != nil || i < 0 || i >= len(list.Values):
		return nil, fmt.Errorf("the list takes an index from [0] to [%d], not %s", len(list.Values)-1, path[0])
	}
	list.Values[i], err = d.replace(list.Values[i], path[1:], value)
	return list, err
}

func (d *decoder) replaceInMap(n ast.Node, path []string, value ast.Node) (ast.Node, error) {
	result := ast.Mapping(newToken("{"), true)
	var old ast.Node
	if n != nil {
		m, ok := n.(ast.MapNode)
		if !ok {
			return nil, fmt.Errorf("the file has %s there, which has no key %q; set the whole value", describeNode(n), path[0])
		}
		result.Start = n.GetToken()
		for entries := m.MapRange(); entries.Next(); {
			if sameKey(path[0], nodeText(entries.Key())) {
				old = entries.Value()
			} else {
				result.Values = append(result.Values, entries.KeyValue())
			}
		}
	}
	value, err := d.replace(old, path[1:], value)
	if err != nil {
		return nil, err
	}
	key := ast.String(newToken(path[0]))
	result.Values = append(result.Values, ast.MappingValue(newToken(":"), key, value))
	return result, nil
}
