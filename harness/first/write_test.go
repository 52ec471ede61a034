package first

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/sim/launch"
)

// TestLongWrittenTestCompiles runs go vet on the generated test of each workload, in a module outside this repository.
func TestLongWrittenTestCompiles(t *testing.T) {
	testenv.Long(t)
	sources, err := launch.ModuleDir("tribune/harness")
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
			"\nrequire tribune v0.0.0\nreplace tribune => " + strconv.Quote(sources) + "\n",
		"go.sum":         read("go.sum"),
		"http/notes.go":  read("examples/notes/main.go"),
		"routes/main.go": "package main\nimport \"net/http\"\nfunc main() { http.Handle(\"POST /notes\", nil) }",
		"redis/main.go":  "package main\nimport \"net\"\nfunc main() { net.Listen(\"tcp\", \":6379\") }",
		"library/db.go": `package db
type DB struct{}
type Options struct{ DirPath string }
var DefaultOptions Options
var ErrKeyNotFound error
func Open(Options) (*DB, error)
func (*DB) Get(key []byte, _ *Options) ([]byte, error)
func (*DB) Put(key, value []byte) error
func (*DB) Delete(key []byte) error
func (*DB) Close() error`,
		"library/strings/db.go": `package db
import ("context"; "os")
type Store struct{}
func New(path string, mode os.FileMode, _ ...func()) (Store, error)
func (Store) Get(_ context.Context, key string) (string, bool)
func (Store) Set(_ context.Context, key, value string, sync bool) error
func (Store) Close()`,
	} {
		text = regexp.MustCompile(`(?m)^func .*[^{}\n]$`).ReplaceAllString(text, "$0 { panic(0) }")
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, sub := range []string{"http", "routes", "redis", "library", "library/strings"} {
		var output strings.Builder
		if err := Write(filepath.Join(dir, sub), File, &output); err != nil {
			t.Fatal(err)
		}
		workload, _, _ := strings.Cut(sub, "/")
		for _, want := range []string{"go mod edit -require tribune@v0.0.0 -replace tribune=" + sources, "-workload " + workload} {
			if !strings.Contains(output.String(), want) {
				t.Errorf("Write(%s) printed\n%s\nwant %q in it", sub, output.String(), want)
			}
		}
	}
	for name, want := range map[string]string{
		"http": `Put: "PUT /{key} {value}"`, "routes": "Ordered: true", "library/world": "options.DirPath = dir",
	} {
		if text, err := os.ReadFile(filepath.Join(dir, name, File)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("the test in %s is\n%s\n%v; want %q in it", name, text, err, want)
		}
	}
	for _, workload := range []Workload{HTTP, Redis, Routes} {
		text, err := Program{Workload: workload, Consul: true, AgentNames: []string{"consul"}, Import: "example.com/notes/http"}.Test()
		if err != nil {
			t.Fatal(err)
		}
		writeFiles(t, filepath.Join(dir, "consul", string(workload)), map[string]string{File: string(text)})
	}
	c := exec.CommandContext(t.Context(), "go", "vet", "./...")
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
