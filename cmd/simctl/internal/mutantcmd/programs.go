package mutantcmd

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/golist"
	"tribune/cmd/simctl/internal/mutate"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/internal/progress"
	"tribune/scenarios/mutants"
	"tribune/scenarios/spec"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
	"tribune/sim/launch/libraries"
)

// programs builds the programs with written mutants. A build takes far longer than a run, so one program holds
// nearly all of them.
type programs struct {
	all     []mutants.Mutant // a mutant's number is its index
	patches []overlay.Patch  // of the shared program
	shared  func() (binary string, err error)
	alone   map[int]func() (binary string, err error) // by number: the mutants that the shared program lacks
}

func allWritten() []mutants.Mutant { return append(mutants.All(), mutants.Escaped()...) }

func newPrograms(ctx context.Context, line *progress.Line) (*programs, error) {
	p := &programs{all: allWritten(), alone: map[int]func() (string, error){}}
	// Numbers that depend only on the names keep the build cached when a mutant moves between the lists.
	slices.SortFunc(p.all, func(a, b mutants.Mutant) int { return strings.Compare(a.Name, b.Name) })
	var patches [][]overlay.Patch
	for _, m := range p.all {
		patches = append(patches, m.Patches)
	}
	read, err := sourceReader(ctx, slices.Concat(patches...))
	if err != nil {
		return nil, err
	}
	var leftOut []int
	if p.patches, leftOut, err = mutate.Combine(patches, read); err != nil {
		return nil, fmt.Errorf("combine the mutants: %w", err)
	}
	p.shared = sync.OnceValues(func() (string, error) {
		return launch.Build(launch.Options{Package: cmdline.Package, Patches: p.patches, Progress: line})
	})
	for _, n := range leftOut {
		p.alone[n] = sync.OnceValues(func() (string, error) { return cmdline.BuildQuietly(p.all[n].Name) })
	}
	return p, nil
}

// sourceReader returns a function that reads the files of the patches as a simulated build sees them.
func sourceReader(ctx context.Context, patches []overlay.Patch) (func(file string) (string, error), error) {
	args := []string{"-find", "-json=ImportPath,Dir"}
	for _, p := range patches {
		args = append(args, path.Dir(p.File))
	}
	sources, err := launch.ModuleDir(cmdline.Package)
	if err != nil {
		return nil, err
	}
	listed, err := golist.Packages[struct{ ImportPath, Dir string }](ctx, sources, args...)
	if err != nil {
		return nil, err
	}
	dirs := map[string]string{}
	for _, p := range listed {
		dirs[p.ImportPath] = p.Dir
	}
	return func(file string) (string, error) {
		b, err := os.ReadFile(filepath.Join(dirs[path.Dir(file)], path.Base(file)))
		text := string(b)
		for _, p := range libraries.Faster() {
			if p.File == file {
				text = strings.ReplaceAll(text, p.Old, p.New)
			}
		}
		return text, err
	}, nil
}

func (p *programs) number(m mutants.Mutant) int {
	return slices.IndexFunc(p.all, func(other mutants.Mutant) bool { return other.Name == m.Name })
}

// program returns a binary with the mutant for a scenario, and a context in which runs of that binary select it. If
// p is nil, the mutant gets a binary of its own.
func (p *programs) program(ctx context.Context, m mutants.Mutant, s spec.Scenario) (context.Context, string, error) {
	if p == nil || s.Upgrades() || p.alone[p.number(m)] != nil {
		binary, err := cmdline.BuildQuietly(m.Name, &s)
		return ctx, binary, err
	}
	binary, err := p.shared()
	return launch.WithProcessOptions(ctx, launch.ProcessOptions{Env: []string{mutate.Select(p.number(m))}}), binary, err
}

// Baseline implements scoring.Executor. Every run counts as reaching the mutants that the shared program lacks.
func (p *programs) Baseline(ctx context.Context, r scoring.Run) (scoring.Trial, error) {
	t, err := scoring.Processes{Binary: p.shared, Mutants: len(p.all)}.Baseline(ctx, r)
	if err != nil {
		return t, err
	}
	for n := range p.alone {
		t.Reached[n], t.Changed[n] = 1, 1
	}
	return t, nil
}

// Mutant implements scoring.Executor.
func (p *programs) Mutant(ctx context.Context, r scoring.Run, n int, limit time.Duration) (scoring.Trial, error) {
	binary := p.alone[n]
	if binary == nil {
		binary = p.shared
	}
	return scoring.Processes{Binary: binary}.Mutant(ctx, r, n, limit)
}
