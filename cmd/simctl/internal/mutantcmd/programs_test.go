package mutantcmd

import (
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"tribune/internal/testenv"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

// TestLongMutantsCompile compiles the patched packages. It does not check that the scenarios catch the mutants;
// `simctl mutants` does.
func TestLongMutantsCompile(t *testing.T) {
	testenv.Long(t)
	p, err := newPrograms(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	var builds [][]overlay.Patch
	for _, n := range slices.Sorted(maps.Keys(p.alone)) {
		t.Logf("%s needs a program of its own", p.all[n].Name)
		builds = addToBuild(builds, p.all[n].Patches)
	}
	const agentPackage = "tribune/impl/cli" // imports all packages that mutants patch
	output := filepath.Join(t.TempDir(), "package")
	for _, patches := range append(builds, p.patches) {
		if _, err := launch.Build(launch.Options{Package: agentPackage, Patches: patches, Output: output}); err != nil {
			t.Error(err)
		}
	}
}

// addToBuild adds a mutant's patches to the first build that patches none of the same files, or to a new one.
func addToBuild(builds [][]overlay.Patch, patches []overlay.Patch) [][]overlay.Patch {
	for i, build := range builds {
		if !slices.ContainsFunc(build, func(a overlay.Patch) bool {
			return slices.ContainsFunc(patches, func(b overlay.Patch) bool { return a.File == b.File })
		}) {
			builds[i] = append(build, patches...)
			return builds
		}
	}
	return append(builds, slices.Clone(patches))
}
