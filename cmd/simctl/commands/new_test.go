package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestNewWritesOneTest(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module example.com/mine\n",
		"main.go": "package main\n\nimport \"net/http\"\n\nfunc main() { _ = http.ListenAndServe(\":80\", nil) }\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, stderr, status := simctl("new", dir); status != exitOK {
		t.Fatalf("simctl new: status = %d, want %d; stderr:\n%s", status, exitOK, stderr)
	}
	test := filepath.Join(dir, "world_test.go")
	for _, args := range [][]string{{"new", dir}, {"new", "-o", "other_test.go", dir}} {
		_, stderr, status := simctl(args...)
		if want := test + " already tests the command"; status != exitInput || !strings.Contains(stderr, want) {
			t.Errorf("simctl %v: status %d, %q; want %d, %q", args, status, stderr, exitInput, want)
		}
	}
	// The test of a command that has its own TestMain lives in a subdirectory; simctl new must detect it there too.
	world := filepath.Join(dir, "world")
	if err := os.Mkdir(world, 0o700); err != nil {
		t.Fatal(err)
	}
	moved := filepath.Join(world, "world_test.go")
	if err := os.Rename(test, moved); err != nil {
		t.Fatal(err)
	}
	if _, stderr, status := simctl("new", dir); status != exitInput || !strings.Contains(stderr, moved) {
		t.Errorf("simctl new = status %d, %q; want %d and %q", status, stderr, exitInput, moved)
	}
}
