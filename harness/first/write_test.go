package first

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tribune/sim/launch"
)

// TestWrittenTestCompiles runs go vet on the generated test, in a module outside this repository.
func TestWrittenTestCompiles(t *testing.T) {
	sources, err := launch.Sources()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(sources, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	_, requirements, _ := strings.Cut(read("go.mod"), "\n") // without the name of the module
	for name, text := range map[string]string{
		"go.mod": "module example.com/notes\n" + requirements +
			"\nrequire tribune v0.0.0\nreplace tribune => " + sources + "\n",
		"go.sum":   read("go.sum"),
		"notes.go": read("examples/notes/main.go"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var output strings.Builder
	if err := Write(dir, File, &output); err != nil {
		t.Fatal(err)
	}
	if want := "go mod edit -require tribune@v0.0.0 -replace tribune=" + sources; !strings.Contains(output.String(), want) {
		t.Errorf("Write() printed\n%s\nwant %q in it", output.String(), want)
	}
	c := exec.CommandContext(t.Context(), "go", "vet", ".")
	c.Dir = dir
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v failed: %v\n%s", c, err, out)
	}
}

func TestFindCommandPrefersTheGivenDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"cmd", "cmd/tool"} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte("package main\nfunc main() {}"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, dir := range []string{"cmd", "./cmd", "cmd/"} {
		if p, err := findCommand(dir); err != nil || p.Dir != "cmd" {
			t.Errorf("findCommand(%q) = the command in %q, %v; want the one in cmd", dir, p.Dir, err)
		}
	}
}

func TestFindCommandInDirectoryWithBrackets(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "app[1]")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte("package main\nfunc main() {}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if p, err := findCommand(dir); err != nil || p.Dir != dir {
		t.Errorf("findCommand(%q) = the command in %q, %v; want the one in that directory", dir, p.Dir, err)
	}
}
