// Package releases lists the earlier releases, against which tests check that programs and data keep working.
package releases

import (
	_ "embed"
	"slices"
	"strings"
)

//go:embed releases.txt
var list string

// A Release is a published commit.
type Release struct {
	Version string // such as "0.6.0"
	Commit  string // the full hash
}

// Short returns the abbreviated hash, for messages and the names of tests.
func (r Release) Short() string { return r.Commit[:8] }

// All returns the releases, oldest first.
func All() []Release {
	var all []Release
	for line := range strings.Lines(list) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		version, commit, _ := strings.Cut(line, " ")
		all = append(all, Release{Version: version, Commit: commit})
	}
	return all
}

// Versions is like All, but has only the last commit of each version.
func Versions() []Release {
	all := All()
	slices.Reverse(all)
	all = slices.CompactFunc(all, func(a, b Release) bool { return a.Version == b.Version })
	slices.Reverse(all)
	return all
}

// Last returns the newest release.
func Last() Release {
	all := All()
	return all[len(all)-1]
}

// Find returns the release with a version such as "0.6.0" or "v0.6.0", and reports whether there is one.
func Find(version string) (Release, bool) {
	for _, r := range Versions() {
		if r.Version == strings.TrimPrefix(version, "v") {
			return r, true
		}
	}
	return Release{}, false
}
