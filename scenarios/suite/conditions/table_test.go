package main

import (
	"path/filepath"
	"testing"

	"tribune/scenarios/plan/format"
)

func TestCellsAreDistinctSitesThatRunOnAnEarlierRelease(t *testing.T) {
	dir := t.TempDir()
	if err := write(dir); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	if err != nil || len(files) != len(cells()) {
		t.Fatalf("write() made %d files, %v; want %d", len(files), err, len(cells()))
	}
	for _, file := range files {
		s, err := format.Load(file)
		if err != nil {
			t.Fatal(err)
		}
		s.Upgrade.From = "current"
		if err := format.Check(*s); err != nil || !s.IsSite() || len(s.Limits) > 0 {
			t.Errorf("%s: Check() = %v, site: %t, limits %v; want a valid site without limits", s.Name, err, s.IsSite(), s.Limits)
		}
		hasDefault := s.Agent.RaftMultiplier == defaultMultiplier
		if got := s.OverridesMultiplier(); got == hasDefault {
			t.Errorf("%s: OverridesMultiplier() = %t, want %t", s.Name, got, !hasDefault)
		}
	}
}
