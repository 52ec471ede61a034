package launch

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// The go command reads only the go.mod files of modules that provide packages, as long as the main go.mod lists
// those modules at versions that none of them exceeds. Otherwise it loads the whole module graph, for which it may
// need a network although each program builds without one. So the temporary go.mod requires each module at a
// version above all releases, and selects the real one by a replace directive.

// requirements returns the flags of go mod edit that require and replace the modules of the programs and of the test.
func (v *versions) requirements() (flags []string) {
	sources := map[string]listedModule{}
	for _, m := range v.test.Require {
		if !v.test.replaces(m.Path) && !v.conflicts[m.Path] { // the go command resolves a conflict
			sources[m.Path] = listedModule{moduleVersion: m}
		}
	}
	maps.Copy(sources, v.pins)
	for _, path := range slices.Sorted(maps.Keys(sources)) {
		m := sources[path]
		flags = append(flags, "-require="+ceiling(m.moduleVersion), fmt.Sprintf("-replace=%s=%v", path, m.source()))
	}
	for _, r := range v.test.Replace {
		if m, used := v.replaced[r.Old.Path]; used && r.Old.Version == "" {
			flags = append(flags, "-require="+ceiling(m))
		}
	}
	return flags
}

// majorSuffix matches the end of a module path that names a major version.
var majorSuffix = regexp.MustCompile(`/(v[2-9]|v[1-9][0-9]+)$|^gopkg\.in/.*\.(v[0-9]+)(?:-unstable)?$`)

// ceiling returns a module's path with a version that is valid for it, and above those of its releases.
func ceiling(m moduleVersion) string {
	major := "v1"
	if match := majorSuffix.FindStringSubmatch(m.Path); match != nil {
		major = match[1] + match[2]
	}
	if strings.HasSuffix(m.Version, "+incompatible") {
		return m.Path + "@v999999.0.0+incompatible"
	}
	return m.Path + "@" + major + ".999999.0"
}
