package mutantcmd

import (
	"io"
	"maps"
	"os"
	"strings"
	"testing"

	"tribune/cmd/simctl/internal/mutate"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/internal/testenv"
	"tribune/scenarios/mutants"
)

func TestLongGoTestsGetSurvivors(t *testing.T) {
	testenv.Long(t)
	const pkg = "tribune/cmd/simctl/internal/mutantcmd/testdata/tested"
	all, err := mutate.Load(t.Context(), ".", pkg)
	if err != nil || len(all) != 4 {
		t.Fatalf("Load(%s) = %v, %v; want four mutants", pkg, all, err)
	}
	var results []scoring.Result
	for _, m := range all {
		results = append(results, scoring.Result{Mutant: m, Outcome: mutants.Unreached})
	}
	journal, err := scoring.OpenJournal(t.TempDir(), os.DirFS("../../../.."), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = journal.Close() }()

	var out strings.Builder
	m := &scoring.Measurement{All: all, Journal: journal, Parallel: 2}
	got, err := goTests{sources: ".", packages: pkg}.measure(t.Context(), &console{&out, io.Discard}, m, results)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{all[0].Name: pkg + ".TestPlain", all[1].Name: pkg + ".TestInChildProcess"}
	if !maps.Equal(got.caughtBy, want) || got.passed != 2 || got.failed != 1 {
		t.Errorf("measure() = %+v, want 2 tests that pass, 1 that fails, and the catches %v", got, want)
	}
	if want := "so it is not used: go test -run '^TestBroken$' " + pkg; !strings.Contains(out.String(), want) {
		t.Errorf("measure() printed\n%s\nwant it to contain %q", out.String(), want)
	}
}
