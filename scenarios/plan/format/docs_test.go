package format_test

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/sim/casefile"
)

// documentedExample returns the example file in the documentation of scenarios.
func documentedExample(t *testing.T) string {
	t.Helper()
	text := scenarioReference(t)
	_, section, _ := strings.Cut(text, "\n## File format\n")
	var block strings.Builder
	for line := range strings.Lines(section) {
		content, indented := strings.CutPrefix(line, "    ")
		switch {
		case indented:
			block.WriteString(content)
		case block.Len() > 0:
			return block.String()
		}
	}
	t.Fatal("docs/reference/scenario-keys.md has no example under File format")
	return ""
}

// keysOf lists the paths of the keys of a struct of a scenario, such as topology.servers. It omits the keys inside
// lists and optional sections, such as faults and config, and those of client groups.
func keysOf(typ reflect.Type, prefix string) []string {
	var all []string
	for f := range typ.Fields() {
		key, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		isSection := f.Type.Kind() == reflect.Struct && f.Type != reflect.TypeFor[spec.Duration]()
		switch {
		case key != "" && isSection:
			all = append(all, keysOf(f.Type, prefix+key+".")...)
		case key != "":
			all = append(all, prefix+key)
		case options != "" && isSection:
			all = append(all, keysOf(f.Type, prefix)...)
		}
	}
	return all
}

// keyRow matches a row of a table of keys: the key, its default or range, and its meaning.
var keyRow = regexp.MustCompile("(?m)^\\| `([a-z_.]+)` \\| ([^|\n]+) \\| ([^|\n]+) \\|$")

// A documentedKey is a row of a table of keys.
type documentedKey struct{ fallback, meaning string }

// documentedKeys returns the rows of the tables whose second column is a key's default, by path.
func documentedKeys(t *testing.T) map[string]documentedKey {
	t.Helper()
	keys := map[string]documentedKey{}
	for table := range strings.SplitSeq(scenarioReference(t), "\n\n") {
		if !strings.HasPrefix(table, "| key | default |") && !strings.HasPrefix(table, "| key | in a broad storm |") {
			continue
		}
		for _, row := range keyRow.FindAllStringSubmatch(table, -1) {
			keys[row[1]] = documentedKey{fallback: row[2], meaning: row[3]}
		}
	}
	return keys
}

func TestDocumentedExampleIsValid(t *testing.T) {
	text := documentedExample(t)
	s, err := format.Parse("docs.yaml", []byte(text))
	if err != nil {
		t.Fatalf("Parse() of the documented example failed: %v\n%s", err, text)
	}
	if s.Name != "partition" || len(s.Faults) != 1 {
		t.Errorf("docs/reference/scenario-keys.md: the example under File format is parsed as %+v, want partition with one fault",
			s)
	}
}

func TestDocsListEachKey(t *testing.T) {
	rows := documentedKeys(t)
	known := map[string]bool{}
	for _, key := range keysOf(reflect.TypeFor[spec.Scenario](), "") {
		known[key] = true
		if _, hasRow := rows[key]; hasRow {
			continue
		}
		// A section with a row of its own, such as agent.sizes, lists its keys there.
		dot := strings.LastIndex(key, ".")
		section, name := key[:max(dot, 0)], key[dot+1:]
		known[section] = true
		if !strings.Contains(rows[section].meaning, "`"+name+"`") {
			t.Errorf("docs/reference/scenario-keys.md lacks a row for the key %s", key)
		}
	}
	for key := range rows {
		if !known[key] {
			t.Errorf("docs/reference/scenario-keys.md has a row for %s, which is no key of a scenario", key)
		}
	}
}

// TestDocumentedDefaultsChangeNothing covers the defaults that the page sets as code. The others are descriptions.
func TestDocumentedDefaultsChangeNothing(t *testing.T) {
	file := []byte("name: docs\n")
	want, err := format.Parse("docs.yaml", file)
	if err != nil {
		t.Fatal(err)
	}
	for key, row := range documentedKeys(t) {
		value, isCode := strings.CutPrefix(row.fallback, "`")
		if !isCode {
			continue
		}
		setting := casefile.Setting{Key: key, Value: strings.TrimSuffix(value, "`")}
		got, err := format.ParseWith("docs.yaml", file, []casefile.Setting{setting})
		if err != nil {
			t.Errorf("ParseWith(%v), the documented default, failed: %v", setting, err)
			continue
		}
		got.Zeros = nil // only for notes
		if !reflect.DeepEqual(got, want) {
			t.Errorf("ParseWith(%v), the documented default, = %+v, want %+v", setting, got, want)
		}
	}
}

func TestDocsListEachGroupOfClients(t *testing.T) {
	text := scenarioReference(t)
	nodes := map[string]string{"c": "clients", "s": "servers", "a": "agents"}
	for _, g := range workload.Groups() {
		if other := nodes[g.Nodes]; other != "" {
			t.Errorf("the nodes of %s and %s have the same names: %s1", g.Key, other, g.Nodes)
		}
		nodes[g.Nodes] = g.Key
		row := fmt.Sprintf("| `%s` | `%s1` | %s | %d to %d |\n", spec.FileKey(g.Key), g.Nodes, g.Does, g.Least, g.Most)
		if !strings.Contains(text, row) {
			t.Errorf("docs/reference/scenario-keys.md lacks this line under Groups of clients:\n%s", row)
		}
	}
}

func TestDocsListEachKindOfFault(t *testing.T) {
	_, text, _ := strings.Cut(scenarioReference(t), "\n## Faults\n")
	for _, k := range spec.Kinds() {
		_, row, found := strings.Cut(text, fmt.Sprintf("\n| `%s` | ", k.Name))
		if !found {
			t.Errorf("docs/reference/scenario-keys.md lacks a row for the fault %s under Faults", k.Name)
			continue
		}
		row, _, _ = strings.Cut(row, "\n")
		for _, key := range k.Takes {
			if key, required := strings.CutSuffix(key, "!"); required && !strings.Contains(row, "`"+key+"`") {
				t.Errorf("docs/reference/scenario-keys.md: the row of the fault %s lacks its key %s", k.Name, key)
			}
		}
	}
}

// scenarioReference returns the text of docs/reference/scenario-keys.md.
func scenarioReference(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/reference/scenario-keys.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
