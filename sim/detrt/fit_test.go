package detrt_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/sim/detrt"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

// TestPatchesFit reports each patch that does not apply to a Go release. It checks the release that builds
// use, or the releases in the directories of TRIBUNE_GOROOTS, separated as in PATH.
func TestPatchesFit(t *testing.T) {
	roots := filepath.SplitList(os.Getenv("TRIBUNE_GOROOTS"))
	if len(roots) == 0 {
		_, root, err := launch.Toolchain()
		if err != nil {
			t.Fatal(err)
		}
		roots = append(roots, root)
	}
	for _, root := range roots {
		text, err := os.ReadFile(filepath.Join(root, "VERSION"))
		if err != nil {
			t.Fatal(err)
		}
		version, _, _ := strings.Cut(string(text), "\n")
		t.Run(version, func(t *testing.T) {
			patches, err := detrt.Patches(version)
			if err != nil { // unsupported release: continue with the newest patches, to list those that do not apply
				t.Error(err)
				if patches, err = detrt.Patches(detrt.NewestGo()); err != nil {
					t.Fatal(err)
				}
			}
			// A later point release may run without the optional patches.
			if os.Getenv("TRIBUNE_GOROOTS") != "" {
				patches = append(patches, detrt.Faster()...)
			}
			if err := overlay.Fit(overlay.Roots{GoVersion: version, GOROOT: root}, patches); err != nil {
				t.Error(err)
			}
		})
	}
}
