package workload_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"tribune/scenarios/canary"
	"tribune/scenarios/workload"
)

func TestDocsListEachInvariant(t *testing.T) {
	text := readChecksPage(t)
	for _, i := range workload.Invariants() {
		row := fmt.Sprintf("| `%s` | %s | %s |\n", strings.ReplaceAll(i.Names, ", ", "`, `"), i.Means, i.Source)
		if row = strings.ReplaceAll(row, "|  |", "| |"); !strings.Contains(text, row) {
			t.Errorf("docs/checks.md lacks this line under Invariants:\n%s", row)
		}
	}
	const want = "a server's term (if above 1) and the term of its last vote never decrease, even after restarts"
	if got := workload.Meaning("monotonic term"); got != want {
		t.Errorf("Meaning(\"monotonic term\") = %q, want %q", got, want)
	}
}

// TestEachCheckIsDescribed checks that docs/checks.md names every check. It finds the names in the source, as
// arguments of Violate (for invariants) and of the functions that build verdicts.
func TestEachCheckIsDescribed(t *testing.T) {
	page := readChecksPage(t)
	for _, functions := range [][]string{{"Violate"}, {"verdict", "problems", "object", "within"}} {
		calls, err := canary.Calls([]string{"..", "../../linearizability"}, functions...)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range canary.Checks(calls) {
			switch {
			case functions[0] == "Violate" && workload.Meaning(name) == "":
				t.Errorf("Meaning(%q) is empty; describe the invariant in its workload or in scenarios/verdict", name)
			case !strings.Contains(page, "`"+name+"`"):
				t.Errorf("docs/checks.md lacks %q", name)
			}
		}
	}
}

// readChecksPage returns docs/checks.md.
func readChecksPage(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/checks.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
