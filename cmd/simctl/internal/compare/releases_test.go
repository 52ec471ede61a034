package compare

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/scenarios/spec/measure"
)

// runTrial runs three first seeds, and then fresh ones for as long as the trial is open.
func runTrial(name string, amounts func(seed uint64) (earlier, current float64)) Trial {
	return runTrialOf(measure.Detection, name, amounts)
}

func runTrialOf(m measure.Name, name string, amounts func(seed uint64) (earlier, current float64)) Trial {
	t := Trial{Variant: Variant{Name: name, File: "cells/" + name + ".yaml"}, FirstSeeds: []uint64{1, 2, 3}}
	for seed := uint64(0); seed == 0 || t.Open(); {
		for range RoundSeeds {
			seed++
			earlier, current := amounts(seed)
			t.Earlier.Runs = append(t.Earlier.Runs, Run{Seed: seed, Values: []measure.Value{{Name: m, Amount: earlier}}})
			t.Current.Runs = append(t.Current.Runs, Run{Seed: seed, Values: []measure.Value{{Name: m, Amount: current}}})
		}
	}
	return t
}

func always(earlier, current float64) func(uint64) (float64, float64) {
	return func(uint64) (float64, float64) { return earlier, current }
}

func worseIf(condition func(seed uint64) bool) func(uint64) (float64, float64) {
	return func(seed uint64) (float64, float64) {
		if condition(seed) {
			return 2, 25
		}
		return 2, 2
	}
}

func TestTrial(t *testing.T) {
	const alike = "Nothing is worse or better than with v1 in 1 scenario."
	mostlyWorse := func(seed uint64) (float64, float64) {
		if seed > 3 && seed%3 == 0 {
			return 25, 2
		}
		return 2, 25
	}
	for name, c := range map[string]struct {
		amounts func(uint64) (float64, float64)
		seeds   int
		ok      bool
		want    string
	}{
		"equal":             {always(5, 5), 3, true, alike},
		"a small share":     {always(50, 55), 3, true, alike},
		"a small amount":    {always(0.02, 0.3), 3, true, alike},
		"worse":             {always(7, 11), 24, false, "the median is 11 s instead of 7 s (worse in 21 of 21 fresh seeds)"},
		"better":            {always(5, 1), 24, true, "Better than v1:"},
		"by chance":         {worseIf(func(seed uint64) bool { return seed <= 3 }), 6, true, alike},
		"every second seed": {worseIf(func(seed uint64) bool { return seed%2 == 0 }), 42, false, "Worse than v1:"},
		"every third seed":  {worseIf(func(seed uint64) bool { return seed%3 == 0 }), 60, false, "Worse than v1:"},
		"two of three":      {mostlyWorse, 63, true, "Possibly worse"},
	} {
		trial := runTrial(name, c.amounts)
		r := NewReleases("v1", []Trial{trial}, nil)
		text := r.Text(nil, 100)
		if seeds := len(trial.Current.Runs); seeds != c.seeds || r.OK() != c.ok || !strings.Contains(text, c.want) {
			t.Errorf("%s: after %d seeds, OK() = %t and\n%s\nwant %d seeds, %t and %q", name, seeds, r.OK(), text, c.seeds, c.ok, c.want)
		}
	}
}

func TestLossesOfOtherMeasures(t *testing.T) {
	largeLossesAndSmallGains := func(seed uint64) (float64, float64) {
		if seed%3 == 0 {
			return 0.02, 0
		}
		return 0.007, 0.06
	}
	steadyLossAndOutliers := func(seed uint64) (float64, float64) {
		if seed%8 == 0 {
			return 30, 3
		}
		return 2, 3
	}
	for _, c := range []struct {
		measure measure.Name
		amounts func(uint64) (float64, float64)
		want    string
	}{
		{measure.Traffic, always(1000, 1200), "Worse than v1:"},
		{measure.Traffic, always(1000, 1050), "Nothing is worse"},
		{measure.CoordinateError, always(0.06, 0.1), "Nothing is worse"},
		{measure.CoordinateError, always(0.1, 0.5), "Worse than v1:"},
		{measure.DNSDead, always(1, 2), "Nothing is worse"},
		{measure.DNSDead, always(1, 3), "Worse than v1:"},
		{measure.RequestsFailed, largeLossesAndSmallGains, "Worse than v1:"},
		{measure.WriteOutage, steadyLossAndOutliers, "Worse than v1:"},
		{measure.WriteLatency, always(1, 2), "the median of the 99th percentiles is 2 s instead of 1 s"},
	} {
		trial := runTrialOf(c.measure, "a", c.amounts)
		if got := NewReleases("v1", []Trial{trial}, nil).Text(nil, 100); !strings.Contains(got, c.want) {
			t.Errorf("Text() for %s =\n%s\nwant it to contain %q", c.measure, got, c.want)
		}
	}
}

func TestEqualReleasesHardlyEverDiffer(t *testing.T) {
	const trials, limit = 500, 1 // about 0.001 are expected
	r := rand.New(rand.NewPCG(1, 2))
	noise := func(uint64) (float64, float64) { return 10 * r.ExpFloat64(), 10 * r.ExpFloat64() }
	var all []Trial
	for i := range trials {
		all = append(all, runTrial(number(i), noise))
	}
	if got := len(NewReleases("v1", all, nil).worse.Entries); got > limit {
		t.Errorf("%d of %d trials of pure noise are worse, want at most %d", got, trials, limit)
	}
}

func TestTrialWithoutPairsOrWithFailuresIsNotOK(t *testing.T) {
	unpaired := Trial{Earlier: column("a", "- - -"), Current: column("b", "1 1 1"), FirstSeeds: []uint64{1, 2, 3}}
	failed := runTrial("a", always(1, 1))
	failed.Failures = []string{"1 of 3 runs"}
	for want, trial := range map[string]Trial{"Not compared:": unpaired, "fails a check in 1": failed} {
		if r := NewReleases("v1", []Trial{trial}, nil); r.OK() || !strings.Contains(r.Text(nil, 100), want) {
			t.Errorf("OK() = %t with\n%s\nwant false and %q", r.OK(), r.Text(nil, 100), want)
		}
	}
}

func TestReleasesListOnlyWhatDiffers(t *testing.T) {
	trials := []Trial{runTrial("far-<b>", always(1, 9)), runTrial("unchanged", always(1, 1))}
	loss := AcceptedLoss{Files: []string{"far-*"}, Measures: []string{"detection"}, Reason: "It buys safety."}
	r := NewReleases("v1", trials, []AcceptedLoss{loss})
	dir := t.TempDir()
	if err := r.Write(dir, "simctl compare", nil); err != nil || !r.OK() {
		t.Fatalf("Write() = %v, OK() = %t; want success for an accepted loss", err, r.OK())
	}
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	for name, output := range map[string]string{"far-<b>": r.Text(nil, 100), "far-&lt;b&gt;": string(page)} {
		if !strings.Contains(output, name) || !strings.Contains(output, loss.Reason) || strings.Contains(output, "unchanged") {
			t.Errorf("output:\n%.2000s\nwant %s with its reason, and not the other trial", output, name)
		}
	}
	trials[0].File = "site.yaml"
	if !NewReleases("v1", trials, []AcceptedLoss{loss}).OK() {
		t.Error("OK() with an accepted loss that matches the trial's name = false, want true")
	}
	loss.Measures = []string{"traffic"}
	if NewReleases("v1", trials, []AcceptedLoss{loss}).OK() {
		t.Error("OK() with the accepted loss of another measure = true, want false")
	}
}

func TestAcceptedLossNeedsNoFreshSeeds(t *testing.T) {
	trial := runTrial("slow", always(10, 20))
	trial.Earlier.Runs = trial.Earlier.Runs[:len(trial.FirstSeeds)]
	trial.Current.Runs = trial.Current.Runs[:len(trial.FirstSeeds)]
	for files, want := range map[string]bool{"slow": false, "other": true} {
		loss := AcceptedLoss{Files: []string{files}, Measures: []string{string(measure.Detection)}}
		if got := trial.Open(loss); got != want {
			t.Errorf("Open() with a loss that is accepted for %q = %t, want %t", files, got, want)
		}
	}
}

func TestReadAccepted(t *testing.T) {
	if _, err := ReadAccepted("../../../../scenarios/suite/conditions/accepted.yaml"); err != nil {
		t.Errorf("ReadAccepted() of the table of conditions = %v, want success", err)
	}
	for loss, want := range map[string]string{
		"{files: [a], measures: [traffic]}":              "give files, measures and a reason",
		"{files: [a], measures: [trafic], reason: r}":    `did you mean "traffic"`,
		"{files: ['['], measures: [traffic], reason: r}": "syntax error in pattern",
	} {
		file := filepath.Join(t.TempDir(), "accepted.yaml")
		if err := os.WriteFile(file, []byte("\ufefflosses:\r\n  - "+loss+"\r\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadAccepted(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ReadAccepted(%s) = %v, want an error with %q", loss, err, want)
		}
	}
}
