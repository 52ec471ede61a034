package detrt

import (
	"strings"
	"testing"
)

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
