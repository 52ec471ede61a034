package harness_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tribune/internal/testenv"
)

// TestLongExternalModuleUsesHarness runs the examples of release 0.1.0, which must keep working as they are.
// It copies them into a new module that requires this one, as a user's project would.
func TestLongExternalModuleUsesHarness(t *testing.T) {
	testenv.Long(t)
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/v0.1.0")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"queue", "register"} { // each test must import its copy of the example
		test := filepath.Join(dir, name, name+"_test.go")
		text, err := os.ReadFile(test)
		if err != nil {
			t.Fatal(err)
		}
		moved := strings.ReplaceAll(string(text), `"tribune/examples/`, `"example.com/mine/`)
		if err := os.WriteFile(test, []byte(moved), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{
		{"mod", "init", "example.com/mine"},
		{"mod", "edit", "-require", "tribune@v0.0.0", "-replace", "tribune=" + root},
		{"mod", "tidy"},
		{"test", "./..."},
	} {
		c := exec.CommandContext(t.Context(), "go", args...)
		c.Dir = dir
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}

func TestLongProgramsAnswerAsInProduction(t *testing.T) {
	testenv.Long(t)
	c := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "./testdata/asks")
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v failed: %v\n%s", c, err, out)
	}
}
