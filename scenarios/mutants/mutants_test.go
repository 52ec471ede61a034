package mutants_test

import (
	"flag"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tribune"
	"tribune/scenarios/mutants"
	"tribune/sim/detrt/overlay"
)

// agentPackage imports, directly or indirectly, the packages that mutants patch.
const agentPackage = "tribune/impl/cli"

// TestMutantsFit checks that the lines that each mutant replaces are still in the source.
func TestMutantsFit(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{.ImportPath}} {{.Dir}}",
		agentPackage).Output()
	if err != nil {
		t.Fatal(err)
	}
	dirs := map[string]string{}
	for line := range strings.Lines(string(out)) {
		pkg, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		dirs[pkg] = dir
	}
	roots := overlay.Roots{
		GoVersion: "the source",
		Library:   func(pkg string) (dir, module, root string, err error) { return dirs[pkg], "", "", nil },
	}
	seen := map[string]bool{}
	for _, m := range append(mutants.All(), mutants.Escaped()...) {
		t.Run(m.Name, func(t *testing.T) {
			origin := regexp.MustCompile(`^([a-z-]+/[a-z-]+#\d+)?$`)
			if seen[m.Name] || m.Bug == "" || m.Area == "" || m.MaxSeeds < 1 || !origin.MatchString(m.Origin) {
				t.Errorf("mutant %+v: want a unique name, a bug, an area, MaxSeeds > 0 and a well-formed origin", m)
			}
			seen[m.Name] = true
			if _, err := fs.Stat(tribune.Scenarios(), m.Scenario); err != nil {
				t.Error(err)
			}
			for _, p := range m.Patches {
				if dirs[path.Dir(p.File)] == "" {
					t.Errorf("patch %s changes %s, want a file in a package that `go list -deps %s` lists",
						p.Name, p.File, agentPackage)
				}
			}
			if err := overlay.Fit(roots, m.Patches); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestNoMutantReliesOnFewSeeds(t *testing.T) {
	const want = 40
	for _, m := range mutants.All() {
		if m.MaxSeeds < want {
			t.Errorf("%s has MaxSeeds = %d, want at least %d: omit the field", m.Name, m.MaxSeeds, want)
		}
	}
}

var update = flag.Bool("update", false, "rewrite the scores in docs/internals/mutants.md")

func TestPageIsCurrent(t *testing.T) {
	file := filepath.Join("..", "..", "docs", "internals", "mutants.md")
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	measured, err := mutants.Released()
	if err != nil {
		t.Fatal(err)
	}
	const nextHeading = "\n## "
	introduction, rest, _ := strings.Cut(string(page), "## Scores\n")
	_, laterSections, _ := strings.Cut(rest, nextHeading)
	want := introduction + mutants.Scores(measured) + nextHeading + laterSections
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Errorf("docs/internals/mutants.md is out of date; run make docs. It should contain:\n%s", mutants.Scores(measured))
	}
}
