package launch

import (
	"slices"
	"testing"

	"tribune/sim/detrt/overlay"
	"tribune/sim/launch/libraries"
)

// TestLibrariesArePatched fails if a patch no longer applies after a library upgrade. Builds would silently omit all
// library patches, and runs with many agents would be slow.
func TestLibrariesArePatched(t *testing.T) {
	module, err := moduleOf("tribune/cmd/simctl", "")
	if err != nil {
		t.Fatal(err)
	}
	tool, err := findTool(module)
	if err != nil {
		t.Fatal(err)
	}
	patches := libraries.Faster()
	if err := overlay.Fit(tool.roots(), patches); err != nil {
		t.Fatal(err)
	}
	tool.GOWORK = "off"
	if got := tool.libraries(); !slices.Equal(got, patches) {
		t.Errorf("libraries() returned %d patches, want the %d of libraries.Faster()", len(got), len(patches))
	}
	tool.GOWORK = "/src/go.work"
	if got := tool.libraries(); len(got) > 0 { // go build would refuse to patch the module cache
		t.Errorf("libraries() in a workspace returned %d patches, want none", len(got))
	}
}
