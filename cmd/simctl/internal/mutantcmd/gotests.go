package mutantcmd

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"tribune/cmd/simctl/internal/golist"
	"tribune/cmd/simctl/internal/mutate"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/sim/launch"
)

// agentPackages are the packages whose tests -tests uses.
const agentPackages = "tribune/impl/..."

// goTests gives the survivors of a measurement to the Go tests of some packages.
type goTests struct {
	sources  string // the module's directory
	packages string // a pattern for go list
}

// goTestResults is what Go tests have found.
type goTestResults struct {
	passed, failed int               // numbers of tests, without a mutant
	caughtBy       map[string]string // by mutant name, the test that caught it
}

// measure gives each survivor among the results of m to all tests that reach its code, until one fails.
func (g goTests) measure(ctx context.Context, c *console, m *scoring.Measurement,
	results []scoring.Result) (goTestResults, error) {
	survivors := survivorsOf(m.All, results)
	if len(survivors) == 0 {
		return goTestResults{}, nil
	}
	c.printf("\nThe Go tests of %s get %s.\n", g.packages, text.Count(len(survivors), "survivor"))
	runs, err := g.build(ctx, progress.New(c.err), survivors)
	if err != nil {
		return goTestResults{}, err
	}
	withTests := &scoring.Measurement{All: survivors, Executor: scoring.GoTests{Mutants: len(survivors)},
		Journal: m.Journal, MaxRuns: len(runs), Parallel: m.Parallel}
	out := newScorePrinter(c, withTests, "surviving", len(runs), survivors)
	out.describe = describeTestResult
	tested, err := out.measure(ctx, withTests, runs)
	if err != nil {
		return goTestResults{}, err
	}

	found := goTestResults{passed: len(runs) - out.failed, failed: out.failed, caughtBy: map[string]string{}}
	for _, r := range tested {
		if !r.Outcome.Survived() {
			found.caughtBy[r.Mutant.Name] = r.By.Test.String()
		}
	}
	return found, nil
}

// survivorsOf returns the mutants that survived, in the order of all, which mutate.Schemata needs.
func survivorsOf(all []mutate.Mutant, results []scoring.Result) []mutate.Mutant {
	survived := map[string]bool{}
	for _, r := range results {
		survived[r.Mutant.Name] = r.Outcome.Survived()
	}
	return slices.DeleteFunc(slices.Clone(all), func(m mutate.Mutant) bool { return !survived[m.Name] })
}

func describeTestResult(r scoring.Result) string {
	if r.Outcome.Survived() {
		return text.Count(r.Reached, "test") + " reached it"
	}
	return r.By.Test.String()
}

// build builds the test binaries that contain any of the mutants, and returns their tests.
func (g goTests) build(ctx context.Context, line *progress.Line, mutants []mutate.Mutant) ([]scoring.Run, error) {
	defer line.Clear()
	packages, err := g.packagesWith(ctx, mutants)
	if err != nil {
		return nil, err
	}
	patches := mutate.Schemata(mutants)
	var runs []scoring.Run
	for i, p := range packages {
		line.Show(func() string { return fmt.Sprintf("  building the tests of package %d of %d", i+1, len(packages)) })
		binary, err := launch.Build(launch.Options{Package: p.ImportPath, Test: true, Patches: patches})
		if err != nil {
			return nil, err
		}
		tests, err := scoring.ListGoTests(ctx, p.ImportPath, p.Dir, binary)
		if err != nil {
			return nil, err
		}
		runs = append(runs, tests...)
	}
	return runs, nil
}

// testedPackage is a package with tests, in the output of go list.
type testedPackage struct {
	ImportPath, Dir string
	Deps            []string // of its test binary
}

// packagesWith returns the packages whose test binaries contain the code of any of the mutants.
func (g goTests) packagesWith(ctx context.Context, mutants []mutate.Mutant) ([]testedPackage, error) {
	listed, err := golist.Packages[testedPackage](ctx, g.sources, "-test", "-json=ImportPath,Dir,Deps", g.packages)
	if err != nil {
		return nil, err
	}
	mutated := map[string]bool{}
	for _, m := range mutants {
		mutated[path.Dir(m.File)] = true
	}
	isMutated := func(dependency string) bool {
		pkg, _, _ := strings.Cut(dependency, " ") // without a variant such as " [tribune/impl/fsm/kv.test]"
		return mutated[pkg]
	}

	var packages []testedPackage
	for _, p := range listed {
		tested, isTestBinary := strings.CutSuffix(p.ImportPath, ".test")
		if isTestBinary && slices.ContainsFunc(p.Deps, isMutated) {
			p.ImportPath = tested
			packages = append(packages, p)
		}
	}
	return packages, nil
}
