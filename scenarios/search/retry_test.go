package search_test

import (
	"os"
	"path/filepath"
	"testing"

	"tribune/scenarios/search"
	"tribune/scenarios/spec"
)

func TestKilledRunIsRepeated(t *testing.T) {
	dir := t.TempDir()
	binary := filepath.Join(dir, "simulator")
	script := "#!/bin/sh\n" +
		"mkdir '" + dir + "/started' 2>/dev/null && kill -9 $$\n" +
		"echo the second run >&2\n"
	if err := os.WriteFile(binary, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	got, err := search.Subject{Binary: binary}.Run(t.Context(), spec.Defaults())
	if want := "no result: the second run"; err != nil || got.Failure != want {
		t.Errorf("Run() whose first process is killed has the failure %q, %v; want %q", got.Failure, err, want)
	}
}
