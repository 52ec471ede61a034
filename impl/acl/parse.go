package acl

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/hcl/hcl/ast"
	"github.com/hashicorp/hcl/hcl/token"

	"tribune/impl/base/fault"
	"tribune/impl/base/hclfile"
	"tribune/internal/text"
)

// MaxRulesSize is the size limit of a policy's new or changed rules, in bytes: enough for about ten
// thousand rules. Package hclfile limits their nesting.
const MaxRulesSize = 512 << 10

// Parse parses the rules of a stored policy, in HCL or JSON. Policies from a snapshot of Consul may
// contain unknown keywords, which it skips, and repeated arguments, whose last value counts.
func Parse(source string) (*Rules, error) {
	source = markUTF16(source)
	p := parser{rules: &Rules{}}
	if err := p.parse(source); err != nil {
		return nil, err
	}
	if p.repeated {
		legacy := parser{rules: &Rules{}, legacy: true}
		if err := legacy.parse(source); err != nil {
			return nil, err
		}
		p.rules.legacy = legacy.rules
	}
	return p.rules, nil
}

// markUTF16 adds the byte order mark to rules in UTF-16 that lack it, which releases before 0.13.0 accepted and stored.
// Rules begin with an ASCII character, so the position of its zero byte gives the order.
func markUTF16(source string) string {
	switch {
	case len(source) < 2:
	case source[0] == 0:
		return "\xFE\xFF" + source
	case source[1] == 0:
		return "\xFF\xFE" + source
	}
	return source
}

// Validate checks new or changed rules. Unlike Parse it rejects unknown keywords, repeated arguments
// and malformed JSON, since a deny rule that is skipped protects nothing. It also enforces MaxRulesSize.
func Validate(source string) error {
	if len(source) > MaxRulesSize {
		return fault.New(fault.TooLarge, "ACL rules of %d bytes exceed the limit of %d: split them into several policies",
			len(source), MaxRulesSize)
	}
	// HCL's JSON parser silently drops everything after a missing comma, which may be a deny rule.
	if plain, err := text.Decode([]byte(source)); err == nil && bytes.HasPrefix(bytes.TrimSpace(plain), []byte("{")) {
		if err := checkJSON(plain); err != nil {
			return fmt.Errorf("%s: %w", syntaxErrPrefix, err)
		}
	}
	p := parser{rules: &Rules{}, strict: true}
	return p.parse(source)
}

// checkJSON returns the first syntax error in source, with its line.
func checkJSON(source []byte) error {
	source = text.NormalizeNewlines(source)
	err := json.Unmarshal(source, new(json.RawMessage))
	syntaxErr, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return err
	}
	accepted := source[:max(syntaxErr.Offset-1, 0)] // Offset counts the offending byte too
	return fmt.Errorf("line %d: %w", 1+bytes.Count(accepted, []byte("\n")), err)
}

type parser struct {
	rules    *Rules
	strict   bool
	legacy   bool // see Rules.Legacy
	repeated bool // an argument was set more than once
}

// A field is a key with its value.
type field struct {
	key   string
	line  int // 0 if unknown
	value ast.Node
}

// syntaxErrPrefix is the prefix of syntax errors, as in Consul. See also levelErrPrefix.
const syntaxErrPrefix = "Failed to parse ACL rules"

func (f field) errorf(errPrefix, format string, args ...any) error {
	if f.line > 0 {
		errPrefix += fmt.Sprintf(": line %d", f.line)
	}
	return fmt.Errorf("%s: %s", errPrefix, fmt.Sprintf(format, args...))
}

// blocks returns the fields of each block in f's value. HCL has several spellings for the same
// nesting, and all give the same result: a "b" {...}, a { b {...} } and a = [{ b = {...} }].
func (f field) blocks() ([][]field, error) {
	values := []ast.Node{f.value}
	if list, ok := f.value.(*ast.ListType); ok {
		values = list.List
	}
	var blocks [][]field
	for _, v := range values {
		if object, ok := v.(*ast.ObjectType); ok {
			v = object.List
		}
		list, ok := v.(*ast.ObjectList)
		if !ok {
			return nil, f.errorf(syntaxErrPrefix, `%.64q needs a block, as in key "name" { policy = "read" }`, f.key)
		}
		var fields []field
		for _, item := range list.Items {
			if len(item.Keys) == 0 {
				return nil, f.errorf(syntaxErrPrefix, "a value has no key")
			}
			key := item.Keys[0].Token
			// In JSON only a colon has a position, and of directly nested objects only the outermost one.
			line := cmp.Or(key.Pos.Line, item.Assign.Line, f.line)
			inner := field{key: fmt.Sprint(key.Value()), line: line, value: item.Val}
			if len(item.Keys) > 1 {
				inner.value = &ast.ObjectList{Items: []*ast.ObjectItem{{Keys: item.Keys[1:], Val: item.Val}}}
			}
			fields = append(fields, inner)
		}
		blocks = append(blocks, fields)
	}
	return blocks, nil
}

// each calls visit for the fields of all blocks in f's value.
func (f field) each(visit func(field) error) error {
	blocks, err := f.blocks()
	if err != nil {
		return err
	}
	for _, block := range blocks {
		for _, inner := range block {
			if err := visit(inner); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *parser) parse(source string) error {
	if strings.TrimSpace(source) == "" {
		return nil
	}
	file, err := hclfile.Parse([]byte(source))
	if err != nil {
		return fmt.Errorf("%s: %w", syntaxErrPrefix, err)
	}
	return field{value: file.Node}.each(p.statement)
}

// statement parses a top-level field.
func (p *parser) statement(f field) error {
	word, isPrefix := strings.CutSuffix(strings.ToLower(f.key), "_prefix")
	r, known := parseResource(word)
	switch {
	case known && r.named() && isPrefix:
		return f.each(func(name field) error { return p.namedRule(r, prefix, name) })
	case known && r.named():
		return f.each(func(name field) error { return p.namedRule(r, exact, name) })
	case known && !isPrefix:
		level, err := p.level(r, f, p.rules.get(r, exact, "").level)
		p.rules.set(r, exact, "", rule{level: level})
		return err
	case word == "identity": // a resource that Consul has withdrawn but still accepts
		return nil
	}
	return p.unknown(f, statementKeywords())
}

func statementKeywords() []string {
	var words []string
	for r := range numResources {
		words = append(words, r.String())
		if r.named() {
			words = append(words, r.String()+"_prefix")
		}
	}
	return words
}

// namedRule parses the blocks of the rule for the name f.key.
func (p *parser) namedRule(r Resource, s scope, f field) error {
	blocks, err := f.blocks()
	if err != nil {
		return err
	}
	for _, block := range blocks {
		var parsed rule
		for _, attr := range block {
			switch word := strings.ToLower(attr.key); {
			case word == "policy":
				var level Level
				level, err = p.level(r, attr, parsed.level)
				parsed.level = cmp.Or(level, parsed.level) // the rule needs a level
			case word == "intentions" && r == Service:
				parsed.intentions, err = p.level(r, attr, parsed.intentions)
			case word == "sentinel": // only Consul Enterprise evaluates it
			default:
				err = p.unknown(attr, []string{"policy"})
			}
			if err != nil {
				return err
			}
		}
		if parsed.level == unset {
			return f.errorf(levelErrPrefix(r), `the rule for %.64q has no level: add policy = "read", for example`,
				f.key)
		}
		p.rules.add(r, s, f.key, parsed)
	}
	return nil
}

// levelErrPrefix returns the prefix of errors about a missing or unknown level.
func levelErrPrefix(r Resource) string { return "Invalid " + r.String() + " policy" }

// level parses the value of f. If f repeats an argument, previous is the level that was already set.
func (p *parser) level(r Resource, f field, previous Level) (Level, error) {
	literal, ok := f.value.(*ast.LiteralType)
	if !ok || literal.Token.Type != token.STRING {
		return unset, f.errorf(syntaxErrPrefix, `%s needs a level, as in %[1]s = "read"`, f.key)
	}
	word := fmt.Sprint(literal.Token.Value())
	level := parseLevel(r, word)
	switch {
	case level == unset && word != "":
		return unset, f.errorf(levelErrPrefix(r), "%.64q is not read, write, deny or, for keys, list", word)
	case previous != unset && p.strict:
		return unset, f.errorf(syntaxErrPrefix, "the argument %q was already set", f.key)
	}
	p.repeated = p.repeated || previous != unset
	if p.legacy {
		return max(level, previous), nil
	}
	return level, nil
}

func (p *parser) unknown(f field, known []string) error {
	if !p.strict {
		return nil
	}
	word := fmt.Sprintf("%.64s", f.key)
	return f.errorf(syntaxErrPrefix, "unknown keyword %q%s", word, text.DidYouMean(word, known))
}
