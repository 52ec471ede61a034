package suite

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/scenarios"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
)

// runFile runs the text of a user's scenario file, which must pass.
func runFile(t *testing.T, text string) verdict.Result {
	t.Helper()
	s, err := scenarios.Parse("case.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	r := run(t, scenario{Scenario: *s}, 1)
	for _, v := range r.Verdicts {
		if !v.OK {
			t.Errorf("%s is %s, want %s: %s; the scenario:\n%s", v.Check, v.Got, v.Expected, v.Text, text)
		}
	}
	return r
}

// With strict, a limit fails if it is undecided because requests were not sent.
func TestLongDistantServersKeepUp(t *testing.T) {
	testenv.Long(t)
	const common = "topology: {servers: 3, clients: 3}\nworkload: {rate: 200, keys: 500}\nduration: 10s\nrecovery: {brief: true}\n" +
		"strict: true\nlimits: {write_latency: 3s}\n"
	runFile(t, common+"network: {latency: 80ms}")
	runFile(t, common+"faults: [{kind: slow-link, target: all, by: 80ms, at: 5s}]")
}

// After the first recovery, s2 has a raft ID that differs from its node ID.
func TestLongSecondRecoveryExcusesOnlyItsLastWrites(t *testing.T) {
	testenv.Long(t)
	const common = `
topology: {servers: 3, clients: 3}
workload: {rate: 5}
duration: 55s
faults:
  - {kind: recover, target: s1, at: 8s, for: 2s}
  - {kind: recover, target: s2, at: 45s, for: 2s}
`
	for state, text := range map[string]string{
		"runs":    common,
		"is down": common + "  - {kind: kill, target: s2, at: 44s, for: 2s}",
	} {
		const earliest = 40 * time.Second
		if r := runFile(t, text); len(r.Losses) != 2 || r.Losses[1].From < earliest {
			t.Errorf("if s2 %s, Losses = %v; want two, the second from %v or later", state, r.Losses, earliest)
		}
	}
}

func TestLongAllowedPanicHasANote(t *testing.T) {
	testenv.Long(t)
	all := shipped(t)
	s := all[slices.IndexFunc(all, func(s scenario) bool { return s.file == "unreadable-log.yaml" })]
	const want = "s2 had a panic"
	for seed := range uint64(maxSeeds) { // not each run needs an entry that has left the cache
		notes := mustPass(t, s, seed+1).Exercised.Texts(exercise.Note)
		if strings.Contains(strings.Join(notes, "\n"), want) {
			return
		}
	}
	t.Errorf("none of %d runs of %s has a note with %q, want one", maxSeeds, s.file, want)
}
