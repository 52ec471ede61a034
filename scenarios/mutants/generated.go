package mutants

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
)

// Population returns the import paths of the packages from which `simctl mutants generate` samples: those that hold or
// change the replicated state, and those through which agents coordinate.
func Population() []string {
	var paths []string
	for name := range strings.FieldsSeq(statePackages + " " + coordinationPackages) {
		paths = append(paths, "tribune/impl/"+name)
	}
	return paths
}

// The packages of Population, relative to impl.
const (
	statePackages = "store store/radix fsm/kvpack base/msgpack fsm fsm/kv fsm/catalog fsm/session fsm/coordinate fsm/query " +
		"fsm/authority fsm/autopilot fsm/aclstate fsm/authz fsm/restore fsm/since"
	coordinationPackages = "consensus gossip rpc server client server/leader local local/event " +
		"server/wan server/aclrepl client/aclcache server/aclserver"
)

// Score is the measurement of a sample of generated mutants.
type Score struct {
	Command    string `json:"command"`
	Machine    string `json:"machine"`
	Population int    `json:"population"` // number of mutants from which the sample was drawn
	Runs       int    `json:"runs"`       // number of runs that pass without a mutant, and so can test one
	// Tests is the number of the agent's Go tests that were available for the survivors; 0 if they were not used.
	Tests int `json:"tests,omitempty"`
	// Mutants holds the result of each sampled mutant.
	Mutants []GeneratedResult `json:"mutants"`
}

// GeneratedResult is the result of a generated mutant.
type GeneratedResult struct {
	Name     string  `json:"name"`
	Operator string  `json:"operator"` // the kind of mutation, such as "drop"
	Outcome  Outcome `json:"outcome"`
	// Test is the Go test that caught the mutant after it had survived the runs; empty if there is none.
	Test string `json:"test,omitempty"`
}

// Outcome describes whether a generated mutant was caught, and if not, how close the runs came.
type Outcome string

// The outcomes of a generated mutant. Only runs that pass without a mutant count.
const (
	Caught    Outcome = "caught"    // a check found an unexpected violation, or the run's process died
	Hung      Outcome = "hung"      // caught, since a run exceeded its CPU limit or its virtual time stalled
	Missed    Outcome = "missed"    // it could make a difference in some runs; none of those tried caught it
	Unchanged Outcome = "unchanged" // runs reached its code, but never with values for which it makes a difference
	Unreached Outcome = "unreached" // no run reached its code
)

// Survived reports whether the mutant was not caught.
func (o Outcome) Survived() bool { return o != Caught && o != Hung }

//go:embed equivalent.txt
var equivalent string

// Equivalent returns the generated mutants that cannot change the agent's behaviour, by name, with the reasons. A
// language model made the classification.
func Equivalent() map[string]string {
	reasons := map[string]string{}
	for line := range strings.Lines(equivalent) {
		if name, reason, _ := strings.Cut(strings.TrimSpace(line), " "); name != "" && name[0] != '#' {
			reasons[name] = strings.TrimSpace(reason)
		}
	}
	return reasons
}

// tally counts the results of a set of mutants.
type tally struct {
	all, caught, equivalent int // only survivors count as equivalent
	caughtByTests           int // survivors that a Go test caught
	outcomes                map[Outcome]int
}

// newTally counts the results of one operator, or all results if operator is empty.
func newTally(results []GeneratedResult, operator string, equivalent map[string]string) tally {
	t := tally{outcomes: map[Outcome]int{}}
	for _, r := range results {
		if operator != "" && r.Operator != operator {
			continue
		}
		t.all++
		t.outcomes[r.Outcome]++
		switch {
		case !r.Outcome.Survived():
			t.caught++
		case r.Test != "":
			t.caughtByTests++
		case equivalent[r.Name] != "":
			t.equivalent++
		}
	}
	return t
}

// formatScore formats a score with its confidence interval.
func formatScore(caught, total int) string {
	if total == 0 {
		return "0 of 0"
	}
	low, high := Wilson(caught, total)
	return fmt.Sprintf("%d of %d, %.1f %% (95 %% interval: %.0f to %.0f %%)", caught, total,
		100*float64(caught)/float64(total), 100*low, 100*high)
}

// Summary returns the score as Markdown that also reads well in a terminal: a table by operator, and the raw score.
// If there are survivors in equivalent, which is a result of [Equivalent], the score without them follows. If the Go
// tests were used, so does the score with their catches.
func (s Score) Summary(equivalent map[string]string) string {
	var b strings.Builder
	b.WriteString("| operator | mutants | caught | hung | missed | unchanged | unreached | equivalent |\n" +
		"|----------|--------:|-------:|-----:|-------:|----------:|----------:|-----------:|\n")
	row := func(name string, t tally) {
		fmt.Fprintf(&b, "| %-8s | %7d | %6d | %4d | %6d | %9d | %9d | %10d |\n", name, t.all, t.outcomes[Caught],
			t.outcomes[Hung], t.outcomes[Missed], t.outcomes[Unchanged], t.outcomes[Unreached], t.equivalent)
	}
	var operators []string
	for _, m := range s.Mutants {
		operators = append(operators, m.Operator)
	}
	slices.Sort(operators)
	for _, operator := range slices.Compact(operators) {
		row(operator, newTally(s.Mutants, operator, equivalent))
	}
	t := newTally(s.Mutants, "", equivalent)
	row("all", t)
	fmt.Fprintf(&b, "\n- Raw score: %s\n", formatScore(t.caught, t.all))
	if t.equivalent > 0 {
		fmt.Fprintf(&b, "- Without equivalent mutants (model-labelled): %s\n", formatScore(t.caught, t.all-t.equivalent))
	}
	if s.Tests > 0 {
		fmt.Fprintf(&b, "- Together with the agent's Go tests: %s\n", formatScore(t.caught+t.caughtByTests, t.all))
	}
	return b.String()
}
