package failures

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim/casefile"
)

func newSite(t *testing.T, text string, settings ...casefile.Setting) Site {
	t.Helper()
	site, err := NewSite("a.yaml", []byte(text), settings)
	if err != nil {
		t.Fatalf("NewSite(%q, %v): %v", text, settings, err)
	}
	return site
}

// with returns the scenario of the first failure that matches a pattern.
func with(t *testing.T, site Site, pattern string) (*spec.Scenario, []casefile.Setting) {
	t.Helper()
	selected, _ := site.Select([]string{pattern})
	if len(selected) == 0 {
		t.Fatalf("Select(%q) = no failure, want one", pattern)
	}
	s, settings, err := site.With(selected[0], Timeline{Begin: 20 * time.Second, End: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	return s, settings
}

func TestSelect(t *testing.T) {
	const agentDisk = "a client agent's full disk"
	for _, tt := range []struct {
		site    string
		count   int
		has     string
		leftOut []string // the beginnings of the phrases
	}{
		{"topology: {servers: 1}", 6, "leader-frozen", []string{"links and ports", "followers", "client agents", "zones"}},
		{"topology: {servers: 1, agents: 1}", 23, "leader-closed-port", []string{"followers", agentDisk, "zones"}},
		{"topology: {servers: 3, zones: [all-of-it]}", 24, "follower-killed", []string{"client agents", "the zone", "the leader's zone"}},
		{"topology: {agents: 3, zones: [a, '1', 'null']}", 43, "leader-zone-cut-off", []string{agentDisk}},
		{"datacenters: [{region: us-east-1}, {region: eu-west-1}]", 26, "datacenter-dc2-no-power", []string{"client agents", "zones"}},
	} {
		site := newSite(t, tt.site)
		selected, leftOut := site.Select(nil)
		var ids []string
		for _, f := range selected {
			ids = append(ids, f.ID())
			if want := strings.HasPrefix(f.Name, "datacenter"); f.OfDatacenter != want {
				t.Errorf("%s: OfDatacenter = %t, want %t", f.Name, f.OfDatacenter, want)
			}
		}
		if len(ids) != tt.count || !slices.Contains(ids, tt.has) || !slices.EqualFunc(leftOut, tt.leftOut, strings.HasPrefix) {
			t.Errorf("Select() for %s = %q, %q; want %d with %s, and without %q", tt.site, ids, leftOut, tt.count, tt.has, tt.leftOut)
		}
		all, _ := site.Select([]string{"*"})
		for _, f := range all {
			if s, _ := with(t, site, f.ID()); len(s.Faults) != 1 || s.Faults[0].At.Duration != 20*time.Second {
				t.Errorf("With(%s) for %s has the faults %+v, want one at 20s", f.ID(), tt.site, s.Faults)
			}
		}
	}
}

func TestRealTimingUnlessTheFileSetsOne(t *testing.T) {
	for site, want := range map[string]int{
		"topology: {agents: 1}":                                  5,
		"agent: {raft_multiplier: 1}":                            1,
		"config: {servers: {performance: {raft_multiplier: 2}}}": 2,
		"agent: {encryption: rotating}":                          5, // it excludes the section config
		"agent: {encryption: rotating, raft_multiplier: 1}":      1,
	} {
		if s, _ := with(t, newSite(t, site), "leader-killed"); s.Agent.RaftMultiplier != want {
			t.Errorf("With() for %s has the multiplier %d, want %d", site, s.Agent.RaftMultiplier, want)
		}
	}
}

func TestWithReplacesOnlyFaultsAndLimits(t *testing.T) {
	const text = "workload: {rate: 50}\nrecovery: {brief: false}\nduration: 5s\nfaults: [{kind: loss, rate: 1%, at: 1s}]"
	site := newSite(t, text, casefile.Setting{Key: "faults[0].by", Value: "2s"}, casefile.Setting{Key: "limits", Value: "{traffic: 1}"})
	s, settings := with(t, site, "leader-slow-disk")
	if len(s.Faults) != 1 || s.Faults[0].Kind != "disk-slow" || s.Faults[0].By.Duration != 2*time.Second {
		t.Errorf("With() has the faults %+v, want only a disk that is slow by 2s", s.Faults)
	}
	if s.Workload.Rate != 50 || s.Recovery.Brief || len(s.Limits) > 0 || len(site.Scenario.Limits) != 1 {
		t.Errorf("With() = %+v, want the file's rate and recovery, and the limit only at the site", s)
	}
	var keys []string
	for _, setting := range settings {
		if slices.Contains(keys, setting.Key) {
			t.Errorf("With() = %v, want %s only once, as simctl run does", settings, setting.Key)
		}
		keys = append(keys, setting.Key)
	}
}

func TestTimelineSuitsAllSites(t *testing.T) {
	const s = time.Second
	for _, tt := range []struct {
		other    string
		duration time.Duration
		want     Timeline // zero: an error
	}{
		{"{}", 0, Timeline{35 * s, 105 * s}},
		{"topology: {agents: 1}\napplications: {session_ttl: 1m}", 0, Timeline{65 * s, 195 * s}},
		{"topology: {agents: 1}\napplications: {session_ttl: 24h}", 0, Timeline{120 * s, 360 * s}},
		{"limits: {write_outage: 100s}", 0, Timeline{55 * s, 165 * s}},
		{"limits: {write_outage: 100s}", 150 * s, Timeline{}},
		{"{}", 50 * s, Timeline{16 * s, 50 * s}},
		{"agent: {raft_multiplier: 10}", 50 * s, Timeline{}},
	} {
		got, err := NewTimeline([]Site{newSite(t, "{}"), newSite(t, tt.other)}, tt.duration)
		if got != tt.want || (err != nil) != (tt.want == Timeline{}) {
			t.Errorf("NewTimeline() with %q and %v = %v, %v; want %v", tt.other, tt.duration, got, err, tt.want)
		}
	}
}

func TestSiteOfConditionsRunsOnAnEarlierRelease(t *testing.T) {
	text, err := os.ReadFile("../../suite/conditions/site.yaml")
	if err != nil {
		t.Fatal(err)
	}
	site := newSite(t, string(text), casefile.Setting{Key: "faults[+]", Value: "{kind: service-down, target: a2, at: 28s}"})
	all, _ := site.Select([]string{"*"})
	for _, f := range all {
		s, _ := with(t, site, f.ID())
		s.Upgrade.From = "current"
		if err := format.Check(*s); err != nil || !s.HasSingleFailure() {
			t.Errorf("%s: Check() = %v, HasSingleFailure() = %t; want a valid site with one", f.ID(), err, s.HasSingleFailure())
		}
	}
}
