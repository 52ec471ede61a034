package first

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/version"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Layout selects the module that contains a test.
type Layout string

// The layouts. With the zero value, a test gets a module of its own if adding Tribune to go.mod could
// raise the program's language version or the versions of its dependencies.
const (
	// OwnModule leaves the program's go.mod as it is.
	OwnModule Layout = "module"
	// SameModule needs the program's go.mod to require Tribune. Unless the program has a TestMain already, the
	// test is in its package, so it can use its package-level variables and measure its coverage.
	SameModule Layout = "package"
)

// String implements flag.Value.
func (l *Layout) String() string { return string(*l) }

// Set implements flag.Value.
func (l *Layout) Set(name string) error {
	if Layout(name) != OwnModule && Layout(name) != SameModule {
		return fmt.Errorf("unknown layout %q: use %s or %s", name, OwnModule, SameModule)
	}
	*l = Layout(name)
	return nil
}

// The language version and the oldest release of Go that Tribune requires.
const (
	goVersion = "1.26"
	goRelease = "1.26.7"
)

// module describes the module of a program.
type module struct {
	GOMOD   string // the path of its go.mod
	GOWORK  string // the file of its workspace; "" or "off": none
	Module  requirement
	Go      string
	Require []requirement
}

type requirement struct{ Path string }

// readModule returns the module that contains a directory.
func readModule(dir string) (module, error) {
	var m module
	for _, args := range [][]string{{"env", "-json", "GOMOD", "GOWORK"}, {"mod", "edit", "-json"}} {
		out, err := runGo(dir, args...)
		if err != nil {
			return m, err
		}
		if err := json.Unmarshal(out, &m); err != nil {
			return m, fmt.Errorf("go %s in %s: %w", strings.Join(args, " "), dir, err)
		}
	}
	return m, nil
}

// runGo runs the go command in a directory, and returns its output.
func runGo(dir string, args ...string) ([]byte, error) {
	cmd := exec.Command("go", args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s in %s: %w\n%s", strings.Join(args, " "), dir, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}

// hasTribune reports whether the module is Tribune, or requires it.
func (m module) hasTribune() bool {
	return m.Module.Path == "tribune" || slices.Contains(m.Require, requirement{"tribune"})
}

// layout returns the default layout for the module. It selects OwnModule where requiring Tribune could raise
// the language version or the dependency versions of the module or its workspace.
func (m module) layout() Layout {
	if m.hasTribune() {
		return SameModule
	}
	if len(m.Require) > 0 || m.inWorkspace() || m.Go != "" && version.Compare("go"+m.Go, "go"+goVersion) < 0 {
		return OwnModule
	}
	return SameModule
}

func (m module) inWorkspace() bool { return m.GOWORK != "" && m.GOWORK != "off" }

// testModule returns the go.mod, and in a workspace the go.work, of a test module with the given module path in dir.
// The keys are file names.
func (m module) testModule(path, dir string) (map[string]string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	root, err := filepath.Rel(dir, filepath.Dir(m.GOMOD))
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	files["go.mod"] = fmt.Sprintf(`// The test has a module of its own, so that the program does not depend on Tribune.
module %s

go %s

// The harness builds the program with the versions in the program's own go.mod.
replace %s => %s/
`, path, m.goAtLeast(goVersion), m.Module.Path, filepath.ToSlash(root))
	if m.inWorkspace() {
		// go mod tidy raises the version in go.mod to goRelease, and that in go.work must not be lower.
		files["go.work"] = fmt.Sprintf("// Keeps the test out of the program's workspace.\ngo %s\n\nuse .\n",
			m.goAtLeast(goRelease))
	}
	return files, nil
}

// goAtLeast returns the module's Go version, or minimum if that is higher.
func (m module) goAtLeast(minimum string) string {
	if version.Compare("go"+m.Go, "go"+minimum) > 0 {
		return m.Go
	}
	return minimum
}
