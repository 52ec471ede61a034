package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"tribune/internal/text"
	"tribune/sim/explore"
	"tribune/sim/runs"
)

// savedDir is the directory, below that of the package, in which tests keep their failing cases.
const savedDir = "testdata/harness"

// mainSystems are those of [Systems.Main]. A test may call Test on fewer.
var mainSystems Systems

// savedFiles returns the names of the cases in savedDir. Reading it makes go test drop a cached pass when a file is added.
func savedFiles() (files []string, err error) {
	entries, err := os.ReadDir(savedDir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list the saved cases: %w", err)
	}
	for _, e := range entries {
		extension := strings.ToLower(filepath.Ext(e.Name()))
		isHidden := strings.HasPrefix(e.Name(), ".") // as the lock file of an editor is
		if !isHidden && (extension == ".yaml" || extension == ".yml") {
			files = append(files, filepath.Join(savedDir, e.Name()))
		}
	}
	return files, nil
}

// loadSaved returns the saved cases of the system. A case of an unknown system is an error, since no test would run it.
func (s subject) loadSaved() (cases []Case, err error) {
	files, err := savedFiles()
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		c, err := Load(file)
		_, isKnown := mainSystems[c.System]
		if err == nil && isKnown && c.System != s.name {
			continue
		}
		if err == nil {
			_, _, err = mainSystems.spec(&c, runs.Options{})
		}
		if err != nil {
			return nil, fmt.Errorf("%w\ncorrect that saved case, or delete it", err)
		}
		cases = append(cases, c)
	}
	return cases, nil
}

// checkSaved runs the system's saved cases and their variations, if the search is that of a test. It returns at most one finding
// of each kind.
func (s subject) checkSaved(ctx context.Context, o Search, after afterFinding) (findings []*Finding, err error) {
	if !o.keepsCases {
		return nil, nil
	}
	cases, err := s.loadSaved()
	if err != nil {
		return nil, err
	}
	for _, c := range cases {
		file := c.origin.file
		if !s.bounds.includesHazardsOf(c) { // the user has added the line that its finding has printed
			o.Logf("%s: %s is skipped, since the search excludes its load or its crash", s.name, file)
			continue
		}
		failed, err := s.searchAround(ctx, c, o)
		if err != nil {
			return findings, fmt.Errorf("the saved case %s and its variations: %w", file, err)
		}
		if failed == nil {
			continue
		}
		kind := failed.Outcome.Failure
		o.Logf("%s: %s fails: %s", s.name, file, kind)
		if i := slices.IndexFunc(findings, func(f *Finding) bool { return f.Kind == kind }); i >= 0 {
			findings[i].Failed++
			continue
		}
		f, err := s.savedFinding(ctx, file, *failed, o)
		findings = append(findings, f)
		if err != nil || after == stopAtFirst {
			return findings, err
		}
	}
	return findings, nil
}

// searchAround runs a saved case and its variations, and returns the first that fails, or nil.
func (s subject) searchAround(ctx context.Context, c Case, o Search) (failed *explore.Run[Case], err error) {
	n := neighborhood{search: s, center: c}
	options := explore.Options{First: centerNumber, Last: n.size(), Parallel: o.Parallel, Unguided: true}
	e := explore.New(n, options, func(r explore.Run[Case]) {
		if r.Outcome.Failure != "" {
			failed = &r
		}
	})
	err = e.Explore(ctx)
	if failed != nil {
		return failed, nil
	}
	if err := cmp.Or(err, context.Cause(ctx)); err != nil {
		return nil, err
	}
	o.Logf("%s: %s and %s pass", s.name, c.origin.file, text.Count(int(n.size()-1), "variation"))
	return nil, nil
}

// savedFinding returns the finding for a saved case or one of its variations. A variation is shrunk, and gets a file of its own.
func (s subject) savedFinding(ctx context.Context, file string, failed explore.Run[Case], o Search) (*Finding, error) {
	c, kind := s.excuses.caseOfFailure(failed.Case), failed.Outcome.Failure
	if c.origin.file == file {
		f := &Finding{Kind: kind, Found: c, Smallest: Result{Case: c, Problem: kind}, Cases: 1, Failed: 1}
		f.Name, f.from, f.isSaved = file, file, true
		return f, s.all.completeFinding(ctx, s.system, o, f)
	}
	name := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)) + "-varied.yaml"
	f := s.all.newFinding(ctx, c, name, kind, int(failed.Number), o)
	f.from = file
	return f, s.all.shrinkAndSave(ctx, s.system, o, f)
}
