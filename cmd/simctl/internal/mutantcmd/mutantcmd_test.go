package mutantcmd

import (
	"errors"
	"flag"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/mutants"
)

// mustRun returns the output of a command line that must succeed.
func mustRun(t *testing.T, line string) string {
	t.Helper()
	var out strings.Builder
	if err := Run(t.Context(), &out, io.Discard, strings.Fields(line)); err != nil {
		t.Fatalf("simctl mutants %s: %v", line, err)
	}
	return out.String()
}

func TestBadInput(t *testing.T) {
	const generated = "kv.None-drop-012345"
	for line, want := range map[string]string{
		generated:                             "use simctl mutants generate",
		"list -rates none.json":               "none.json",
		"list -parallel 2":                    "-parallel",
		"run -bound 0":                        "at least 1",
		"run -rates x":                        "requires -update",
		"run -update -rates none/rates.json":  "no such directory",
		"rate -seeds 0":                       "at least 1",
		"rate -rates none.json":               "none.json",
		"rate -update":                        "name it with -rates",
		"find -storms 0":                      "between 1 and",
		"find -update -rates x blind-cas":     "not both",
		"find blind-kas":                      "blind-cas",
		"generate blind-cas":                  `no generated mutant "blind-cas"`,
		"generate -seed 2 " + generated:       "-seed is for a sample",
		"generate -sample 0":                  "at least 1",
		"generate -storms -1":                 "between 0 and",
		"generate -update":                    "name it with -rates",
		"generate -list -update -rates x":     "measures nothing",
		"generate -only lcks":                 `no scenario "lcks"`,
		"generate -only storm -storms 0":      "nothing to run",
		"generate -scenarios none":            "-scenarios",
		"generate -results run.go/x":          "-results",
		"compare blind-cas":                   "give -plain, -guided or both",
		"compare -starts -1 -plain blind-cas": "-starts must be at least 1",
		"compare -plain -cpu -1s blind-cas":   "must not be negative",
		"compare -plain -shipped blind-cas":   "requires -guided",
		"-bound 0":                            "at least 1", // run is the default
		"-list":                               "not defined: -list",
	} {
		err := Run(t.Context(), io.Discard, io.Discard, strings.Fields(line))
		if !errors.Is(err, cmdline.ErrInput) || !strings.Contains(err.Error(), want) {
			t.Errorf("simctl mutants %s: error %v, want ErrInput with %q", line, err, want)
		}
	}
}

func TestWrittenSelectsMutantsByName(t *testing.T) {
	if all, err := written(nil); err != nil || len(all) != len(mutants.All()) {
		t.Errorf("written(nil) = %d mutants, %v; want %d", len(all), err, len(mutants.All()))
	}
	escaped := mutants.Escaped()[0].Name
	named, err := written([]string{escaped, "blind-cas"})
	if err != nil || len(named) != 2 || named[0].Name != "blind-cas" || named[1].Name != escaped {
		t.Errorf("written() = %+v, %v; want blind-cas and %s", named, err, escaped)
	}
}

func TestFirstUpdateNeedsNoFile(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "none.json")
	if rates, err := (record{file: missing, update: true}).load(); err != nil || len(rates.Rates) > 0 {
		t.Errorf("load() of a missing file with -update = %+v, %v; want no rates and no error", rates.Rates, err)
	}
}

func TestListOfNamedMutants(t *testing.T) {
	escaped := mutants.Escaped()[0].Name
	for _, c := range []struct {
		names []string
		lines int
	}{
		{[]string{"blind-cas"}, 3},
		{[]string{"lost-fsync", "blind-cas"}, 4},
		{[]string{escaped}, 3},
		{[]string{escaped, "blind-cas"}, 7},
	} {
		text := mustRun(t, "list "+strings.Join(c.names, " "))
		if strings.Count(text, "\n") != c.lines {
			t.Errorf("simctl mutants list %q printed:\n%s\nwant %d lines", c.names, text, c.lines)
		}
		for _, name := range c.names {
			if !strings.Contains(text, "\n| `"+name+"` |") {
				t.Errorf("simctl mutants list %q printed:\n%s\nwant a row for %s", c.names, text, name)
			}
		}
	}
}

func TestFindTriesEveryStormByDefault(t *testing.T) {
	for line, want := range map[string]string{
		"":            "simctl mutants find -storms 60",
		"-storms 500": "simctl mutants find -storms 500",
		"-bound 8":    "simctl mutants find -storms 60 -bound 8",
	} {
		var o findOptions
		flags := flag.NewFlagSet("find", flag.ContinueOnError)
		o.define(flags)
		if err := flags.Parse(strings.Fields(line)); err != nil {
			t.Fatal(err)
		}
		if got := o.command(); got != want {
			t.Errorf("command() with the options %q = %q, want %q", line, got, want)
		}
	}
}
