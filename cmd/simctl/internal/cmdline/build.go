package cmdline

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"tribune/internal/progress"
	"tribune/scenarios/plan/earlier"
	"tribune/scenarios/spec"
	"tribune/sim/launch"
)

// Build builds the program with a mutant, unless that is "", and with the earlier release of the scenarios. If neither
// needs a build it returns "", which stands for this program.
func Build(mutant string, all ...*spec.Scenario) (binary string, err error) {
	return build(launch.Options{Package: Package, Progress: progress.New(os.Stderr)}, mutant, all)
}

// BuildQuietly is like Build, but shows no progress. It is for parallel builds, whose lines would interleave.
func BuildQuietly(mutant string, all ...*spec.Scenario) (binary string, err error) {
	return build(launch.Options{Package: Package}, mutant, all)
}

// BuildWithCoverage is like Build without a mutant, but adds coverage counters to AgentPackages.
func BuildWithCoverage(line *progress.Line, all ...*spec.Scenario) (binary string, err error) {
	return build(launch.Options{Package: Package, Cover: []string{AgentPackages}, Progress: line}, "", all)
}

func build(o launch.Options, mutant string, all []*spec.Scenario) (binary string, err error) {
	if o.Patches, err = mutantPatches(mutant); err != nil {
		return "", err
	}
	from, err := earlierRelease(all)
	if err != nil {
		return "", err
	}
	linked, err := earlier.Patches(from)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrInput, err)
	}
	if o.Patches = append(o.Patches, linked...); len(o.Patches)+len(o.Cover) == 0 {
		return "", nil
	}
	if binary, err = launch.Build(o); err != nil && len(linked) > 0 {
		err = fmt.Errorf("link revision %q, which must compile with the current libraries: %w", from, err)
	}
	return binary, err
}

// earlierRelease returns the revision from which the scenarios upgrade, or "". A build can have only one.
func earlierRelease(all []*spec.Scenario) (from string, err error) {
	names := map[string][]string{} // of the scenarios, by revision
	for _, s := range all {
		if s.Upgrades() {
			from = s.Upgrade.From
			names[from] = append(names[from], s.Name)
		}
	}
	if len(names) <= 1 {
		return from, nil
	}
	var groups []string
	for _, revision := range slices.Sorted(maps.Keys(names)) {
		groups = append(groups, fmt.Sprintf("from %s: %s", revision, strings.Join(names[revision], ", ")))
	}
	return "", fmt.Errorf("%w: the scenarios upgrade from different revisions (%s); run each group separately, or give -from",
		ErrInput, strings.Join(groups, "; "))
}

// FromVar defines the option -from.
func FromVar(f *flag.FlagSet, from *string) {
	f.StringVar(from, "from", "", "`REVISION`: the version, commit, tag or directory of the release on which agents start "+
		"(default: the file's upgrade.from)")
}

// ResolveRelease applies the option -from, unless it is "", and finds the scenario's earlier release. A storm with all
// focuses gets that of upgrades.
func ResolveRelease(s *spec.Scenario, from string) error {
	if from != "" {
		s.Upgrade.From = from
		if s.Storm && s.Focus == spec.FocusEach {
			s.Focus = spec.FocusUpgrade
		}
	}
	if !s.Upgrades() {
		return nil
	}
	if err := earlier.Resolve(s); err != nil {
		return fmt.Errorf("%w: %w", ErrInput, err)
	}
	return nil
}
