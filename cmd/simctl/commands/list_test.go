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
