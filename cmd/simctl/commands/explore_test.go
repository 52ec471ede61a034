package commands

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/internal/progress"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/sim/explore"
	"tribune/sim/explore/watchdog"
)

// newTestExploration returns an exploration, not yet started, of the scenario in text.
func newTestExploration(t *testing.T, text string) *exploration {
	t.Helper()
	s, err := format.Parse("tiny.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	x := &exploration{Console: &Console{Out: &strings.Builder{}}, scenario: *s, filesByCause: map[string][]string{},
		begin: time.Now(), line: progress.New(io.Discard)}
	x.options.dir = t.TempDir()
	x.subject = search.Subject{From: *s}
	x.explorer = explore.New(x.subject, explore.Options{}, x.record)
	return x
}

func TestFailureLine(t *testing.T) {
	for _, c := range []struct {
		name string
		run  explore.Run[spec.Scenario]
		want string
	}{
		{"a check fails", explore.Run[spec.Scenario]{Number: 4, Outcome: explore.Outcome{Failure: "linearizable"}},
			"FAILED case 4: linearizable: simctl run -mutant blind-cas "},
		{"two runs differ", explore.Run[spec.Scenario]{Number: 4, Differs: true},
			"FAILED case 4: a bug in the simulator: one case gave two different runs: simctl prove -seeds 9..9 " +
				"-mutant blind-cas "},
	} {
		x := newTestExploration(t, "duration: 5s\n")
		x.options.mutant = "blind-cas"
		c.run.Case = x.scenario
		c.run.Case.Seed = 9
		x.record(c.run)
		text := x.Out.(*strings.Builder).String()
		file := filepath.Join(x.options.dir, "tiny-blind-cas-4.yaml")
		if text != c.want+file+"\n" || x.err != nil {
			t.Errorf("%s: record() set err = %v and printed\n%s\nwant no error and\n%s%s",
				c.name, x.err, text, c.want, file)
		}
		// The printed command must parse: the appended -frob is reported only if all options before it are valid.
		_, line, _ := strings.Cut(text, "simctl ")
		_, stderr, _ := simctl(append(strings.Fields(line), "-frob")...)
		if !strings.Contains(stderr, "-frob") {
			t.Errorf("%s: simctl %s printed %q, want only -frob to be unknown", c.name, line, stderr)
		}
	}
}

func TestSlowCaseIsSaved(t *testing.T) {
	x := newTestExploration(t, "duration: 5s\n")
	var stderr strings.Builder
	x.line = progress.New(&stderr)
	slow := x.scenario
	slow.Seed = 9
	x.reportSlow(watchdog.SlowRun[spec.Scenario]{Case: slow, Took: time.Minute})
	file := filepath.Join(x.options.dir, "tiny-9-slow.yaml")
	if want := "warning: a case with seed 9 has not finished after 1m0s: simctl run " + file + "\n"; stderr.String() != want {
		t.Errorf("reportSlow() printed %q, want %q", stderr.String(), want)
	}
	if text, err := os.ReadFile(file); err != nil || !strings.Contains(string(text), "seed: 9\n") {
		t.Errorf("%s = %q, %v; want the case with seed 9", file, text, err)
	}
}

func TestExplorationWithoutARunIsAnError(t *testing.T) {
	x := newTestExploration(t, "duration: 5s\n")
	x.options.parallel = 1
	x.options.limit = 1 // nanosecond
	err := x.run(t.Context(), 1, 0)
	if want := "tiny: the first case did not finish within 1ns, so nothing was explored: "; err == nil ||
		!strings.HasPrefix(err.Error(), want) {
		t.Errorf("run() = %v, want an error that begins with %q", err, want)
	}
}

func TestWriteUniqueDoesNotOverwrite(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct{ text, file string }{
		{"name: one\n", "storm-3.yaml"},
		{"name: two\n", "storm-3-2.yaml"},
		{"name: one\n", "storm-3.yaml"},
		{"name: three\n", "storm-3-3.yaml"},
	} {
		file, err := writeUnique(dir, "storm-3", []byte(c.text))
		if err != nil || file != filepath.Join(dir, c.file) {
			t.Fatalf("writeUnique(%q) = %s, %v; want %s", c.text, file, err, c.file)
		}
		if text, err := os.ReadFile(file); err != nil || string(text) != c.text {
			t.Errorf("ReadFile(%s) = %q, %v; want %q", file, text, err, c.text)
		}
	}
}

func TestCorpusOfSeveralScenarios(t *testing.T) {
	x := newTestExploration(t, "duration: 5s\n")
	x.options.corpus = filepath.Join(t.TempDir(), "corpus")
	var before []byte
	for _, name := range []string{"tiny", "other"} {
		line, err := json.Marshal(corpusEntry{Case: "name: " + name + "\n", Reached: []string{"reached by " + name},
			Input: scenarioDigest(x.scenario)})
		if err != nil {
			t.Fatal(err)
		}
		before = append(before, append(line, '\n')...)
	}
	torn := append(slices.Clone(before), `{"Case": "name: ti`...) // a last line truncated by a full disk
	if err := os.WriteFile(x.options.corpus, torn, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := x.loadCorpus(); err != nil {
		t.Fatal(err)
	}
	if names, _ := x.explorer.Reached(); !slices.Equal(names, []string{"reached by tiny"}) {
		t.Errorf("Reached() = %q, want only the state that this scenario's case reached", names)
	}
	x.record(explore.Run[spec.Scenario]{Number: 1, Case: x.scenario, Kept: true})
	if err := x.corpus.file.Close(); err != nil || x.err != nil {
		t.Fatalf("closing the corpus: %v; writing it: %v; want no errors", err, x.err)
	}
	after, err := os.ReadFile(x.options.corpus)
	added, hasPrefix := strings.CutPrefix(string(after), string(before))
	if err != nil || !hasPrefix || !strings.Contains(added, fmt.Sprintf("name: %s", x.scenario.Name)) {
		t.Errorf("corpus = %q, %v; want %q followed by the new case", after, err, before)
	}
}

func TestInvalidSearchOptions(t *testing.T) {
	for line, want := range map[string]string{
		"explore -unguided -shipped storm": "cannot be combined with -unguided",
		"run -likelihood -1 canary":        "give a number of futures",
		"run -likelihood 5 -v canary":      "cannot be combined with -v",
	} {
		if _, stderr, _ := simctl(strings.Fields(line)...); !strings.Contains(stderr, want) {
			t.Errorf("simctl %s: stderr = %q, want it to contain %q", line, stderr, want)
		}
	}
}
