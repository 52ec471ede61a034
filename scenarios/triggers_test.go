package scenarios_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
)

func TestLongRecordingTriggersDoesNotChangeARun(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s := load(t, "storm.yaml")
	s.Duration.Duration = 20 * time.Second
	for seed, kind := range []string{"pct", "shuffle", "walk"} {
		seed := uint64(seed)
		s.Schedule.Kind = kind
		want := fingerprint(t, s, seed, launch.Perturb{})
		r, err := runner.Run(t.Context(), "", runner.Order{Scenario: s, Seed: seed, Unchecked: true, Passages: 3},
			launch.Perturb{}, runner.Listener{})
		if err != nil {
			t.Fatal(err)
		}
		if r.Fingerprint != want {
			t.Errorf("%s, seed %d: fingerprint when hits are recorded = %s, want %s", kind, seed, r.Fingerprint, want)
		}
		for _, trigger := range []string{"elected", "log-synced"} { // an event trigger and a disk trigger
			if !slices.ContainsFunc(r.Passages, func(h nemesis.Hit) bool { return h.Point == trigger && h.Nth == 1 }) {
				t.Errorf("%s, seed %d: Run() recorded no first hit of %s; hits = %v", kind, seed, trigger, r.Passages)
			}
		}
	}
}

// manyFaultsScenario is a scenario with many kinds of faults.
const manyFaultsScenario = `
topology: {servers: 5, agents: 2, clients: 3}
agent: {raft_snapshot_threshold: 60, raft_trailing_logs: 10}
workload: {rate: 60, keys: 4, contenders: 2, registrars: 1, lock_delay: 1s}
disk: {sync: 1ms}
duration: 150s
faults:
  - {kind: kill, target: leader, at: 6s, every: 31s, for: 9s}
  - {kind: partition, shape: isolate, target: leader, at: 14s, every: 27s, for: 7s}
  - {kind: partition, shape: isolate, target: random, at: 20s, every: 40s, for: 16s}
  - {kind: power, target: s2, at: 24s, every: 50s, for: 12s}
  - {kind: restart, target: leader, at: 36s, every: 35s, for: 2s}
  - {kind: restart, target: agent, at: 30s, every: 40s, for: 5s}
  - {kind: disk-error, target: s4, at: 50s, for: 10s, rate: 0.2}
  - {kind: pause, target: holder, at: 60s, for: 25s}
  - {kind: pause, target: random, at: 9s, every: 17s, for: 4s}
  - {kind: clock-jump, target: s1, at: 12s, by: 1s}
  - {kind: leave, target: leader, at: 34s, every: 38s, for: 10s}
  - {kind: leave, target: agent, at: 85s, for: 10s}
  - {kind: loss, rate: 0.1, at: 100s, for: 20s}
`

// expiryScenario lets a session expire. That needs a leader that lasts for two TTLs, which is rare among many faults.
const expiryScenario = `
topology: {servers: 3, clients: 1}
workload: {rate: 5, contenders: 2}
duration: 38s
faults:
  - {kind: pause, target: holder, at: 10s, every: 3s, for: 25s}
`

// TestLongEachTriggerIsHit fails if a library changes a log line or a file name that a trigger depends on.
func TestLongEachTriggerIsHit(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	hit := map[int]bool{}
	triggers := spec.Triggers()
	// A clock jump of i+1 milliseconds identifies triggers[i].
	var jumps []spec.Fault
	for i, trigger := range triggers {
		f := spec.Fault{Kind: "clock-jump", Target: "here"}
		f.On = trigger.Name
		f.By.Duration = time.Duration(i+1) * time.Millisecond
		switch trigger.Takes {
		case "file!":
			f.File = "*"
		case "line!":
			f.Line = "."
		}
		if trigger.World {
			f.Target = "s1"
		}
		jumps = append(jumps, f)
	}
	for seed, text := range []string{expiryScenario, manyFaultsScenario, manyFaultsScenario, manyFaultsScenario} {
		if len(hit) == len(triggers) {
			break
		}
		s, err := format.Parse("everything.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		s.Faults = append(s.Faults, jumps...)
		r := run(t, *s, uint64(seed), launch.Perturb{})
		for _, f := range r.Faults {
			var jump string
			if _, after, ok := strings.Cut(f.Text, " jumps by "); ok && strings.Contains(after, ", on ") {
				jump, _, _ = strings.Cut(after, ",")
			}
			for i, trigger := range triggers {
				if jump == fmt.Sprint(time.Duration(i+1)*time.Millisecond) {
					hit[i] = true
					if !strings.HasSuffix(f.Text, ", on "+trigger.Name) {
						t.Errorf("description of a fault on %s = %q, want it to end with the trigger", trigger.Name, f.Text)
					}
				}
			}
		}
	}
	for i, trigger := range triggers {
		if !hit[i] {
			t.Errorf("trigger %s (%s) was never hit", trigger.Name, trigger.About)
		}
	}
}
