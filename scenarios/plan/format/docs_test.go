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

// keysOf lists the keys of a struct of a scenario, and of the structs within it. It omits the keys inside
// lists, such as faults, and those of client groups.
func keysOf(typ reflect.Type) []string {
	var all []string
	for f := range typ.Fields() {
		key, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if options != "" && f.Type.Kind() == reflect.Struct {
			all = append(all, keysOf(f.Type)...)
		}
		if key == "" {
			continue
		}
		all = append(all, key)
		if f.Type.Kind() == reflect.Struct && f.Type != reflect.TypeFor[spec.Duration]() {
			all = append(all, keysOf(f.Type)...)
		}
	}
	return all
}

func TestDocumentedFileHasAllKeys(t *testing.T) {
	text := documentedExample(t)
	s, err := format.Parse("docs.yaml", []byte(text))
	if err != nil {
		t.Fatalf("Parse() of the documented example failed: %v\n%s", err, text)
	}
	if s.Name != "partition" || len(s.Faults) != 1 {
		t.Errorf("docs/reference/scenario-keys.md: the example under File format is parsed as %+v, want partition with one fault",
			s)
	}
	for _, key := range keysOf(reflect.TypeFor[spec.Scenario]()) {
		if !regexp.MustCompile(`\b` + key + `:`).MatchString(text) {
			t.Errorf("docs/reference/scenario-keys.md: the example under File format lacks the key %s", key)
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
