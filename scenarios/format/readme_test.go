package format_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/scenarios/format"
	"tribune/scenarios/spec"
)

var update = flag.Bool("update", false, "rewrite the list of scenarios in scenarios/README.md")

// topicRows returns a table row for each topic, with links to its scenarios.
func topicRows(t *testing.T) string {
	t.Helper()
	const noTopic = "(none)"
	files, _ := filepath.Glob("../*.yaml") // the pattern is well formed
	links := map[string][]string{}
	for _, file := range files {
		s, err := format.Load(file)
		if err != nil {
			t.Fatal(err)
		}
		if len(s.Topics) == 0 {
			s.Topics = []string{noTopic}
		}
		name := strings.TrimSuffix(filepath.Base(file), ".yaml")
		for _, topic := range s.Topics {
			links[topic] = append(links[topic], fmt.Sprintf("[%s](%[1]s.yaml)", name))
		}
	}
	var rows strings.Builder
	for _, topic := range append(spec.Topics(), noTopic) {
		fmt.Fprintf(&rows, "| %s | %s |\n", topic, strings.Join(links[topic], ", "))
	}
	return rows.String()
}

func TestPageIsCurrent(t *testing.T) {
	const (
		file   = "../README.md"
		header = "| topic | scenarios |\n|---|---|\n"
	)
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(string(page), header)
	_, after, _ := strings.Cut(rest, "\n\n")
	want := before + header + topicRows(t) + "\n" + after
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Error("the list in scenarios/README.md differs from the scenario files; run make docs")
	}
}
