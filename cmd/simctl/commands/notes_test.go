package commands

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tribune/impl/agent"
	"tribune/scenarios/report"
	"tribune/sim/casefile"
)

func TestNotesOnOwnFiles(t *testing.T) {
	for text, want := range map[string]string{
		"seeds: 2":                           "give -seeds 1..2",
		"faults: [{kind: kill, target: s1}]": "started again at once",
		"faults: [{kind: clock-jump, target: s1, by: 1h, for: 5s}]": "neither prolongs nor undoes",
		"config: {all: {data_dir: /srv}}":                           "replaced in the simulation: data_dir",
		"faults: [{kind: kill, target: s1, for: 5s}]":               "",
	} {
		files := []string{filepath.Join(t.TempDir(), "own.yaml"), "partition"}
		if err := os.WriteFile(files[0], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var stderr strings.Builder
		o := runOptions{Console: &Console{Err: &stderr}}
		all, err := o.load(files)
		if err != nil {
			t.Fatal(err)
		}
		o.printNotes(files, all)
		if got := stderr.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("printNotes(%q) printed %q, want %q", text, got, want)
		}
	}
}

func TestNotesOnChangedBuiltInFiles(t *testing.T) {
	var stderr strings.Builder
	o := runOptions{Console: &Console{Err: &stderr}}
	o.settings = []casefile.Setting{{Key: "config.agents.dns_config.use_cache", Value: "true"}}
	files := []string{"site-zone-outage"}
	all, err := o.load(files)
	if err != nil {
		t.Fatal(err)
	}
	o.printNotes(files, all)
	if got := stderr.String(); !strings.Contains(got, "use_cache") || strings.Count(got, "NOTE") != 1 {
		t.Errorf("printNotes() with -set %v printed %q, want one note, on use_cache", o.settings[0], got)
	}
}

func TestNotesOnEachVariant(t *testing.T) {
	o := runOptions{settings: []casefile.Setting{
		{Key: "config.all.data_dir", Value: "/srv"},
		{Key: "config.servers", Value: "{},{performance: {rpc_hold_timeout: 9s}}"},
	}}
	c := comparison{runOptions: o}
	if err := c.loadVariants([]string{"site-zone-outage"}); err != nil {
		t.Fatal(err)
	}
	variants := c.variants
	variants[0].runs = []report.Summary{{Unmeasured: []string{"not measured: x"}}, {}}
	want := []string{
		"NOTE all variants: replaced in the simulation: data_dir",
		"NOTE servers={}: in 1 of 2 runs not measured: x",
		"NOTE all variants: the first joins bypass gossip until 28s, so that the faults meet a settled cluster " +
			"(real_joins: true turns that off); traffic and events count from 28s",
		"NOTE " + variants[1].Name + ": without effect in this version of the agent: performance.rpc_hold_timeout",
	}
	if got := variantNotes(variants); !slices.Equal(got, want) {
		t.Errorf("variantNotes() = %q, want %q", got, want)
	}
}

func TestVersionIsTheAgents(t *testing.T) {
	if out, _, status := simctl("version"); status != exitOK || !strings.HasPrefix(out, "simctl "+agent.Version+"\n") {
		t.Errorf("simctl version = %q, status %d; want the release %s", out, status, agent.Version)
	}
}
