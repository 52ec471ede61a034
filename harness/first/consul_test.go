package first

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
)

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAgentAddressIsNoListenAddress(t *testing.T) {
	for _, c := range []struct {
		statement string
		args, env []string
	}{
		{`flag.String("consul", "localhost:8500", "")`, []string{"-consul", "{agent}"}, nil},
		{`flag.StringVar(&url, "registry", "http://consul:8500", "")`, []string{"-registry", "http://{agent}"}, nil},
		{`getenv("CONSUL_ADDR", "127.0.0.1:8500")`, nil, []string{"CONSUL_ADDR={agent}"}},
		{`config.Address = "127.0.0.1:8500"`, nil, nil},
	} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{"main.go": "package main\nfunc main() { " + c.statement + `; serve(":9000") }`})
		p, err := analyze(dir, true)
		if err != nil || p.Port != "9000" || !slices.Equal(p.Args, c.args) || !slices.Equal(p.Env, c.env) {
			t.Errorf("analyze(%s) = port %q, args %q, env %q, %v; want 9000, %q, %q", c.statement, p.Port, p.Args, p.Env, err, c.args, c.env)
		}
	}
}

// Without a module cache and a proxy go mod tidy fails, so the command must be left to the user.
func TestLongProgramOnConsulGetsACluster(t *testing.T) {
	testenv.Long(t)
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOWORK", "")
	const goMod = "module example.com/c\ngo 1.26\nrequire github.com/hashicorp/consul/api v0.0.0\n" +
		"replace github.com/hashicorp/consul/api => ./api\n"
	for imported, want := range map[string]bool{"github.com/hashicorp/consul/api": true, "example.com/c/registry": true, "os": false} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{
			"go.mod":        goMod,
			"api/go.mod":    "module github.com/hashicorp/consul/api\n",
			"api/api.go":    "package api\n",
			"registry/r.go": "package registry\nimport _ \"github.com/hashicorp/consul/api\"\n",
			"main.go":       "package main\nimport _ \"" + imported + "\"\nfunc main() {}\n",
		})
		var output strings.Builder
		if err := (Options{Workload: HTTP}).Write(dir, &output); err != nil {
			t.Fatal(err)
		}
		test, _ := os.ReadFile(filepath.Join(dir, "world", File)) // an error shows below
		testMod, _ := os.ReadFile(filepath.Join(dir, "world", "go.mod"))
		if strings.Contains(string(test), "harness.WithTribune(") != want || strings.Contains(string(testMod), "tool "+agentPackage) != want {
			t.Errorf("for a program that imports %s, Write() wrote\n%s\n%s\nwant a cluster and its tool line: %v", imported, test, testMod, want)
		}
		if !strings.Contains(output.String(), "\n    go mod tidy\n") {
			t.Errorf("for a program that imports %s, Write() printed\n%s\nwant the command go mod tidy", imported, &output)
		}
	}
}
