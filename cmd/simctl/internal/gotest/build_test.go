package gotest

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tribune/sim/overlay"
)

// TestTestingPatchesFit checks this toolchain, and those in TRIBUNE_GOROOTS (see docs/go-versions.md).
func TestTestingPatchesFit(t *testing.T) {
	out, err := goCommand(t.Context(), "env", "GOROOT")
	if err != nil {
		t.Fatal(err)
	}
	for _, goroot := range append(filepath.SplitList(os.Getenv("TRIBUNE_GOROOTS")), strings.TrimSpace(string(out))) {
		if err := overlay.Fit(overlay.Roots{GoVersion: goroot, GOROOT: goroot}, testingPatches); err != nil {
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
	imports := regexp.MustCompile(`(?m)^(?:import |\t)"(` + root + `[^"]+)"$`)
	for _, p := range patches {
		for _, m := range imports.FindAllStringSubmatch(p.New, -1) {
			if !embedded[m[1]] {
				t.Errorf("%s imports %s, want that package among those that sources.go in the module's root embeds", p.File, m[1])
			}
		}
	}
}
