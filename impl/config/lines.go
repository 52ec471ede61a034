package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/hcl/ast"

	"tribune/impl/base/hclfile"
)

// lines maps a value's path to its line in a file. A path consists of lower-case keys and list
// indexes. Index 0 is omitted, because in both HCL and JSON a single object is equivalent to a
// list of one.
type lines map[string]int

// maxPathKey bounds the keys of lines, so that their total size is linear in the size of a file: pathKey
// truncates each element to this many bytes, and adds no more elements once the key is this long.
const maxPathKey = 256

func pathKey(path []string) string {
	var b strings.Builder
	for _, p := range path[:min(len(path), hclfile.MaxDepth)] {
		if p != "0" && b.Len() < maxPathKey {
			b.WriteString(strings.ToLower(p[:min(len(p), maxPathKey)]))
			b.WriteByte('\n') // separator
		}
	}
	return b.String()
}

// lookup returns the line of the value at a path, or else of the value that contains it, or 0 if it is unknown.
func (l lines) lookup(path []string) int {
	for ; len(path) > 0; path = path[:len(path)-1] {
		if n := l[pathKey(path)]; n > 0 {
			return n
		}
	}
	return 0
}

// lineOf returns the number of the line at a byte offset.
func lineOf(text []byte, offset int64) int {
	return 1 + bytes.Count(text[:min(int(offset), len(text))], []byte("\n"))
}

// jsonLines returns the line of each key in text, which must be valid JSON.
func jsonLines(text []byte) lines {
	l := lines{}
	d := json.NewDecoder(bytes.NewReader(text))
	line, offset := 1, int64(0)
	var value func(path []string) bool
	value = func(path []string) bool {
		token, err := d.Token()
		if err != nil {
			return false
		}
		if _, nested := token.(json.Delim); !nested {
			return true
		}
		path = slices.Grow(path, 1) // so that the appends below share one allocation
		for i := 0; d.More(); i++ {
			inner := append(path, strconv.Itoa(i))
			if token == json.Delim('{') {
				name, err := d.Token()
				if err != nil {
					return false
				}
				inner = append(path, fmt.Sprint(name))
				line += bytes.Count(text[offset:d.InputOffset()], []byte("\n"))
				offset = d.InputOffset()
				l[pathKey(inner)] = line
			}
			if !value(inner) {
				return false
			}
		}
		_, err = d.Token()
		return err == nil
	}
	value(nil)
	return l
}

// hclLines returns the line of each key in a parsed HCL file.
func hclLines(file *ast.File) lines {
	l := lines{}
	var walk func(path []string, n ast.Node)
	walk = func(path []string, n ast.Node) {
		switch n := n.(type) {
		case *ast.ObjectList:
			count := map[string]int{} // number of blocks seen for each key
			for _, item := range n.Items {
				inner := path
				for _, k := range item.Keys {
					inner = append(inner, fmt.Sprint(k.Token.Value()))
					l[pathKey(inner)] = k.Token.Pos.Line
				}
				if _, block := item.Val.(*ast.ObjectType); block {
					key := pathKey(inner)
					inner = append(inner, strconv.Itoa(count[key]))
					count[key]++
				}
				walk(inner, item.Val)
			}
		case *ast.ObjectType:
			walk(path, n.List)
		case *ast.ListType:
			for i, item := range n.List {
				walk(append(path, strconv.Itoa(i)), item)
			}
		}
	}
	walk(nil, file.Node)
	return l
}

// withLine prefixes a syntax error of the JSON decoder with its line.
func withLine(text []byte, err error) error {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("line %d: %w", lineOf(text, syntax.Offset), err)
	}
	return err
}
