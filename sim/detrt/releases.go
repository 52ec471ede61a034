package detrt

import (
	"fmt"
	"go/version"
	"strings"

	"tribune/sim/detrt/overlay"
)

// A release is a supported Go release. CONTRIBUTING.md#adding-a-go-release says how to add one.
type release struct {
	language string          // as returned by go/version.Lang: "go1.26"
	newest   string          // the newest tested version: "go1.26.8"
	patches  []overlay.Patch // patches that differ between releases
}

// releases lists the supported releases, the newest last.
var releases = []release{go126, go127}

// NewestGo returns the newest version of Go with which the patches are tested, such as "go1.27.5".
func NewestGo() string { return releases[len(releases)-1].newest }

// supported returns the release of a version such as "go1.26.8" or "go1.27.1 X:jsonv2".
func supported(goVersion string) (release, error) {
	plain, _, _ := strings.Cut(goVersion, " ")
	var languages []string
	for _, r := range releases {
		if r.language == version.Lang(plain) {
			return r, nil
		}
		languages = append(languages, "Go "+strings.TrimPrefix(r.language, "go"))
	}
	return release{}, fmt.Errorf("the deterministic runtime works with %s, not with %s; to get a supported version, "+
		"run: export GOTOOLCHAIN=%s",
		strings.Join(languages, " and "), goVersion, NewestGo())
}
