package cmdline

import (
	"context"
	"flag"
	"fmt"
	"path"
	"slices"

	"tribune/cmd/simctl/internal/mutate"
	"tribune/scenarios/mutants"
	"tribune/sim/casefile"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

// mutantPatches returns the patches of a handwritten or generated mutant, and none for "".
func mutantPatches(name string) ([]overlay.Patch, error) {
	if name == "" {
		return nil, nil
	}
	if pkg, generated := mutate.PackageOf(name); generated {
		return generatedPatches(pkg, name)
	}
	m, err := MutantOf(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInput, err)
	}
	return m.Patches, nil
}

// MutantOf returns the handwritten mutant with the given name.
func MutantOf(name string) (mutants.Mutant, error) {
	var known []string
	for _, m := range append(mutants.All(), mutants.Escaped()...) {
		if m.Name == name {
			return m, nil
		}
		known = append(known, m.Name)
	}
	return mutants.Mutant{}, fmt.Errorf("there is no mutant %q; simctl mutants list lists them%s", name,
		casefile.DidYouMean(name, known))
}

// MutantVar defines the option -mutant.
func MutantVar(f *flag.FlagSet, name *string) {
	f.Func("mutant", "`NAME`: run agents with that deliberate bug (simctl mutants list)", func(text string) error {
		*name = text
		if _, generated := mutate.PackageOf(text); generated || text == "" { // Build checks that it exists
			return nil
		}
		_, err := MutantOf(text)
		return err
	})
}

// MutantOption returns " -mutant NAME" for a suggested command line, or "" if name is empty.
func MutantOption(name string) string {
	if name == "" {
		return ""
	}
	return " -mutant " + name
}

// GeneratedByName returns the mutants with these names, each once.
func GeneratedByName(all []mutate.Mutant, names []string) ([]mutate.Mutant, error) {
	var found []mutate.Mutant
	for _, name := range names {
		i := slices.IndexFunc(all, func(m mutate.Mutant) bool { return m.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("%w: there is no generated mutant %s: the name is mistyped, or its code has changed",
				ErrInput, name)
		}
		if !slices.Contains(found, all[i]) {
			found = append(found, all[i])
		}
	}
	return found, nil
}

// generatedPatches returns the patches of the named generated mutant. pkg is the base name of its package.
func generatedPatches(pkg, name string) ([]overlay.Patch, error) {
	sources, err := launch.ModuleDir(Package)
	if err != nil {
		return nil, err
	}
	var all []mutate.Mutant
	for _, importPath := range mutants.Population() {
		if path.Base(importPath) == pkg {
			if all, err = mutate.Load(context.Background(), sources, importPath); err != nil {
				return nil, err
			}
		}
	}
	found, err := GeneratedByName(all, []string{name})
	if err != nil {
		return nil, err
	}
	return found[0].Patches(), nil
}
