package archtest

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// TestClientsIgnoreTheShell checks that a package that uses one of Consul's clients on the real machine or in a lab
// imports package cleanenv. CI's decoy cannot show that for benchmarks, or for tests that need a build tag.
func TestClientsIgnoreTheShell(t *testing.T) {
	const cleanenv = "tribune/internal/cleanenv"
	_, packages := parseFiles(t, func(string) bool { return true })
	for pkg, files := range packages {
		// In these, only simulated runs use the clients, and a run does not inherit the shell's variables.
		if within(pkg, "examples", "harness", "scenarios", "cmd/simctl") {
			continue
		}
		usesClient := imports(files, "github.com/hashicorp/consul/api") || imports(files, "tribune/impl/cli")
		if usesClient && !imports(files, cleanenv) {
			t.Errorf("package %s uses a client that reads CONSUL_HTTP_ADDR, want its tests to import _ %q", pkg, cleanenv)
		}
	}
}

// imports reports whether one of the files imports path.
func imports(files []*ast.File, path string) bool {
	for _, f := range files {
		if slices.ContainsFunc(f.Imports, func(spec *ast.ImportSpec) bool { return strings.Trim(spec.Path.Value, `"`) == path }) {
			return true
		}
	}
	return false
}
