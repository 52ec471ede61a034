package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/impl/agent"
)

func TestNotesOnOwnFiles(t *testing.T) {
	for text, want := range map[string]string{
		"seeds: 2":                           "give -seeds 1..2",
		"faults: [{kind: kill, target: s1}]": "started again at once",
		"faults: [{kind: clock-jump, target: s1, by: 1h, for: 5s}]": "neither prolongs nor undoes",
		"config: {all: {data_dir: /srv}}":                           "replaced in the simulation: data_dir",
		"faults: [{kind: kill, target: s1, for: 5s}]":               "",
	} {
		files := []string{filepath.Join(t.TempDir(), "own.yaml"), "partition"}
		if err := os.WriteFile(files[0], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var stderr strings.Builder
		o := runOptions{Console: &Console{Err: &stderr}}
		all, err := o.load(files)
		if err != nil {
			t.Fatal(err)
		}
		o.printNotes(files, all)
		if got := stderr.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("printNotes(%q) printed %q, want %q", text, got, want)
		}
	}
}

func TestVersionIsTheAgents(t *testing.T) {
	if out, _, status := simctl("version"); status != exitOK || !strings.HasPrefix(out, "simctl "+agent.Version+"\n") {
		t.Errorf("simctl version = %q, status %d; want the release %s", out, status, agent.Version)
	}
}
