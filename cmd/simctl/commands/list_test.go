package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestListShowsLocalScenarios(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("scenarios", 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"mine", "storm"} {
		if err := os.WriteFile(filepath.Join("scenarios", name+".yaml"), []byte("about: "+name+" of my own. More.\n"),
			0o644); err != nil {
			t.Fatal(err)
		}
	}
	got := mustRun(t, []string{"list"})
	for _, want := range []string{"scenarios/mine.yaml", "mine of my own.\n", "scenarios/storm.yaml",
		"storm of my own.\n", "\npartition.yaml "} {
		if !strings.Contains(got, want) {
			t.Errorf("simctl list printed\n%s\nwant it to contain %q", got, want)
		}
	}
	if strings.Contains(got, "\nstorm.yaml") {
		t.Errorf("simctl list printed\n%s\nwant no shipped storm.yaml, which scenarios/storm.yaml overrides", got)
	}
}

func TestListSaysWhereToBegin(t *testing.T) {
	listed, hints, _ := simctl("list")
	_, names, found := strings.Cut(strings.TrimSpace(hints), "\nbegin with: ")
	if !found {
		t.Fatalf("simctl list printed %q on standard error, want a last line with the scenarios to begin with", hints)
	}
	for name := range strings.SplitSeq(names, ", ") {
		if !strings.Contains(listed, "\n"+name+".yaml ") {
			t.Errorf("simctl list says to begin with %q, want only scenarios that it lists", name)
		}
	}
}

func TestListGivesEachScenarioItsOwnSentence(t *testing.T) {
	fileOf := map[string]string{}
	for line := range strings.Lines(mustRun(t, []string{"list"})) {
		file, sentence, _ := strings.Cut(line, " ")
		sentence = strings.TrimSpace(sentence)
		if other, isTaken := fileOf[sentence]; isTaken {
			t.Errorf("simctl list describes both %s and %s as %q, want each about to begin with its own sentence", other, file, sentence)
		}
		fileOf[sentence] = file
	}
}

func TestListSelectsTopics(t *testing.T) {
	dir := t.TempDir()
	for name, topics := range map[string]string{"a": "disks", "b": "raft, locks", "c": ""} {
		text := "about: " + name + "\ntopics: [" + topics + "]\n"
		if err := os.WriteFile(filepath.Join(dir, name+".yaml"), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	for topics, want := range map[string]string{"locks": "b.yaml b", "Raft, disks": "a.yaml a b.yaml b"} {
		if got := strings.Join(strings.Fields(mustRun(t, []string{"list", "-topic", topics, "."})), " "); got != want {
			t.Errorf("simctl list -topic %q printed %q, want %q", topics, got, want)
		}
	}
	for args, want := range map[string]string{
		"list -topic disk":        `did you mean "disks"`,
		"run -topic locks a.yaml": "none of these scenarios has locks",
	} {
		if _, got, status := simctl(strings.Fields(args)...); status != exitInput || !strings.Contains(got, want) {
			t.Errorf("simctl %s: status %d and %q, want %d and %q", args, status, got, exitInput, want)
		}
	}
}
