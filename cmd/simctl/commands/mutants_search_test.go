package commands

import (
	"strings"
	"testing"
	"time"

	"tribune/sim/explore"
)

func TestInvalidSearchOptions(t *testing.T) {
	for line, want := range map[string]string{
		"mutants -guided -branch blind-cas":           "require -starts",
		"mutants -starts 3 blind-cas":                 "give -plain, -guided or both",
		"mutants -starts -1 -plain blind-cas":         "-starts must be at least 1",
		"mutants -starts 3 -plain -shipped blind-cas": "require -guided",
		"mutants -starts 3 -plain -rate 2 blind-cas":  "cannot be combined with -rate",
		"explore -unguided -branch storm":             "cannot be combined with -unguided",
		"run -likelihood -1 canary":                   "give a number of futures",
		"run -likelihood 5 -v canary":                 "cannot be combined with -v",
	} {
		if _, stderr, _ := simctl(strings.Fields(line)...); !strings.Contains(stderr, want) {
			t.Errorf("simctl %s: stderr = %q, want it to contain %q", line, stderr, want)
		}
	}
}

func TestCostSummaryHasARatioOnlyIfBothMediansAreKnown(t *testing.T) {
	plain := explore.Costs{{Cases: 40, Time: 8 * time.Second, Found: true}}
	for _, found := range []bool{true, false} {
		got := summarizeCosts(plain, explore.Costs{{Cases: 9, Time: 2 * time.Second, Found: found}})
		if strings.Contains(got, "takes 0.25 times as long") != found {
			t.Errorf("summarizeCosts() with guided Found %t =\n%s\nwant a ratio: %[1]t", found, got)
		}
	}
}
