package gotest

import (
	goparser "go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tribune/cmd/simctl/internal/testrt"
	"tribune/sim/detrt"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

// TestTestingPatchesFit checks this toolchain, and those in TRIBUNE_GOROOTS (see docs/install.md#go-versions).
func TestTestingPatchesFit(t *testing.T) {
	_, selected, err := launch.Toolchain()
	if err != nil {
		t.Fatal(err)
	}
	for _, goroot := range append(filepath.SplitList(os.Getenv("TRIBUNE_GOROOTS")), selected) {
		text, err := os.ReadFile(filepath.Join(goroot, "VERSION"))
		if err != nil {
			t.Fatal(err)
		}
		version, _, _ := strings.Cut(string(text), "\n")
		patches, err := detrt.Patches(version)
		if err != nil {
			t.Fatal(err)
		}
		patches = slices.Concat(patches, testrt.Patches(), testingPatches)
		if err := overlay.Fit(overlay.Roots{GoVersion: version, GOROOT: goroot}, patches); err != nil {
			t.Error(err)
		}
	}
}

func TestSimulatorSourcesAreComplete(t *testing.T) {
	patches, err := simulatorPatches()
	if err != nil {
		t.Fatal(err)
	}
	embedded := map[string]bool{}
	for _, p := range patches {
		embedded[path.Dir(p.File)] = true
	}
	for _, p := range patches {
		if p.Old != "" || path.Ext(p.File) != ".go" {
			continue
		}
		f, err := goparser.ParseFile(token.NewFileSet(), p.File, p.New, goparser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range f.Imports {
			pkg := strings.Trim(spec.Path.Value, `"`)
			if strings.Contains(pkg, ".") && !strings.HasPrefix(pkg, "golang.org/x/sys/") && pkg != "golang.org/x/term" &&
				pkg != "golang.org/x/sync/errgroup" && !strings.HasPrefix(pkg, "golang.org/x/mod/") {
				t.Errorf("%s imports %s, want only libraries that GOROOT/src/cmd/vendor has", p.File, pkg)
			}
			if strings.HasPrefix(pkg, root) && !embedded[pkg] {
				t.Errorf("%s imports %s, want that package among those that sources.go in the module's root embeds", p.File, pkg)
			}
		}
	}
}
