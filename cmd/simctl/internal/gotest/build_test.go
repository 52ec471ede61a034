package gotest

import (
	"os"
	"path/filepath"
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
