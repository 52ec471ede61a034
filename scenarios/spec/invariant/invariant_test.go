package invariant_test

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/suite/canary"
)

var update = flag.Bool("update", false, "rewrite the table of invariants in docs/internals/invariants.md")

const (
	checksPage     = "../../../docs/scenarios/checks.md"
	rulesPage      = "../../../docs/reference/measures.md"
	invariantsPage = "../../../docs/internals/invariants.md"
)

func readPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestPageIsCurrent(t *testing.T) {
	const header = "| invariant | requirement | source |\n|---|---|---|\n"
	table := header
	for _, i := range invariant.All() {
		table += strings.ReplaceAll(fmt.Sprintf("| `%s` | %s | %s |\n", i.Name, i.Requirement, i.Source), "|  |", "| |")
	}
	page := readPage(t, invariantsPage)
	if *update {
		page = regexp.MustCompile(regexp.QuoteMeta(header)+`(\|.*\n)*`).ReplaceAllLiteralString(page, table)
		if err := os.WriteFile(invariantsPage, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if !strings.Contains(page, table+"\n") {
		t.Error("the table of invariants in docs/internals/invariants.md differs from All(); run make docs")
	}
}

func TestAllListsExactlyTheCheckedInvariants(t *testing.T) {
	calls, err := canary.Calls([]string{"../..", "../../../linearizability"}, "Violate")
	if err != nil {
		t.Fatal(err)
	}
	// These are reported through a variable. Packages cluster and stepwise have their canaries.
	for _, name := range []string{
		invariant.ExactlyOnceApplication.Name, invariant.Step.Name, invariant.NeutralStep.Name, invariant.SameAnswer.Name,
		invariant.WatcherWakes.Name, invariant.NothingLeftRunning.Name,
	} {
		calls = append(calls, canary.Call{Check: name})
	}
	var listed []string
	for _, i := range invariant.All() {
		listed = append(listed, i.Name)
	}
	slices.Sort(listed)
	if checked := canary.Checks(calls); !slices.Equal(listed, checked) {
		t.Errorf("All() lists\n%q\nwant each invariant that is reported with Violate, once:\n%q", listed, checked)
	}
}

func TestPageNamesEachVerdict(t *testing.T) {
	calls, err := canary.Calls([]string{"../../verdict"}, "verdict", "problems", "object", "within")
	if err != nil || len(calls) == 0 {
		t.Fatalf("Calls() = %v, %v; want the calls that add verdicts", calls, err)
	}
	for _, file := range []string{checksPage, rulesPage} {
		page := readPage(t, file)
		for _, name := range canary.Checks(calls) {
			if !strings.Contains(page, "`"+name+"`") {
				t.Errorf("%s lacks the check %q", file, name)
			}
		}
	}
}
