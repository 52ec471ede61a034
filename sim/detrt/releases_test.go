package detrt

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tribune/sim/overlay"
)

// TestPatchesFit reports each patch that does not apply to a Go release. It checks the release that runs
// the test, or the releases in the directories of TRIBUNE_GOROOTS, separated as in PATH.
func TestPatchesFit(t *testing.T) {
	roots := filepath.SplitList(os.Getenv("TRIBUNE_GOROOTS"))
	if len(roots) == 0 {
		out, err := exec.Command("go", "env", "GOROOT").Output()
		if err != nil {
			t.Fatal(err)
		}
		roots = append(roots, strings.TrimSpace(string(out)))
	}
	for _, root := range roots {
		text, err := os.ReadFile(filepath.Join(root, "VERSION"))
		if err != nil {
			t.Fatal(err)
		}
		version, _, _ := strings.Cut(string(text), "\n")
		t.Run(version, func(t *testing.T) {
			patches, err := Patches(version)
			if err != nil { // unsupported release: continue with the newest patches, to list those that do not apply
				t.Error(err)
				if patches, err = Patches(releases[len(releases)-1].newest); err != nil {
					t.Fatal(err)
				}
			}
			if err := overlay.Fit(overlay.Roots{GoVersion: version, GOROOT: root}, append(patches, Faster()...)); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestSupportedVersions tests the forms in which go commands report their version.
func TestSupportedVersions(t *testing.T) {
	for version, want := range map[string]string{
		"go1.26.8":                    "go1.26",
		"go1.26":                      "go1.26",
		"go1.27rc1":                   "go1.27",
		"go1.27.5 X:jsonv2":           "go1.27",
		"go1.26.8 (Red Hat 1.26.8-1)": "go1.26",
		"go1.27.1-bigcorp":            "go1.27",
	} {
		if r, err := supported(version); err != nil || r.language != want {
			t.Errorf("supported(%q) = %q, %v; want %q", version, r.language, err, want)
		}
	}
	for _, version := range []string{"go1.25.3", "go1.28", "devel go1.28-3f2a", ""} {
		if r, err := supported(version); err == nil || !strings.Contains(err.Error(), "Go 1.26 and Go 1.27") ||
			!strings.Contains(err.Error(), "GOTOOLCHAIN=go1.27") {
			t.Errorf("supported(%q) = %q, %v; want an error that names the supported releases and GOTOOLCHAIN",
				version, r.language, err)
		}
	}
}
