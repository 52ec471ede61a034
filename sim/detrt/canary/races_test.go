package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"tribune/sim/detrt"
	"tribune/sim/launch"
)

// runTrials runs the trials of a race under a schedule.
func runTrials(t *testing.T, binary, name, schedule string) trialResults {
	t.Helper()
	s, err := detrt.ParseSchedule(schedule)
	if err != nil {
		t.Fatal(err)
	}
	out, err := launch.Output(t.Context(), launch.Spec{Binary: binary, Main: "race-" + name, Input: input(1, s)})
	if err != nil {
		t.Fatal(err)
	}
	var got trialResults
	if err := json.Unmarshal(out, &got); err != nil {
		t.Fatal(err)
	}
	return got
}

// TestSchedulesFindRaces logs a table of how often each schedule finds each bug. It checks that
// selected schedules find selected bugs, and that preemption adds interleavings.
func TestSchedulesFindRaces(t *testing.T) {
	binary := build(t)
	schedules := []string{"shuffle", "walk", "pct:1", "pct:2", "pct:3", "pct:3:64", "pct:3:1000000"}
	found, interleavings := map[string]int{}, map[string]int{}
	table := "| bug | " + strings.Join(schedules, " | ") + " |\n|---" + strings.Repeat("|---", len(schedules)) + "|\n"
	for _, r := range races() {
		table += "| " + r.description
		for _, s := range schedules {
			got := runTrials(t, binary, r.name, s)
			found[r.name+" "+s] = len(got.Bugs)
			interleavings[s] += got.Orders
			table += fmt.Sprintf(" | %d", len(got.Bugs))
		}
		table += " |\n"
	}
	table += "| distinct interleavings, summed over the bugs"
	for _, s := range schedules {
		table += fmt.Sprintf(" | %d", interleavings[s])
	}
	t.Logf("trials of 200 that found the bug:\n%s |", table)
	for _, key := range []string{
		"starved-start pct:1", "early-response pct:2", "lost-update pct:2", "check-then-act pct:2", "lock-order pct:2",
		"missed-wakeup pct:2", "closing pct:3", "lease pct:3", "lost-update walk", "lease walk",
	} {
		if n, ok := found[key]; !ok || n == 0 {
			t.Errorf("%s: the bug appeared in 0 of 200 trials, want at least 1", key)
		}
	}
	if n := found["lost-update shuffle"]; n != 0 {
		t.Errorf("shuffle found lost-update %d times, want 0: it must not preempt goroutines", n)
	}
	for _, s := range []string{"walk", "pct:3"} {
		if interleavings[s] <= interleavings["shuffle"] {
			t.Errorf("%s has %d interleavings, want more than the %d of shuffle",
				s, interleavings[s], interleavings["shuffle"])
		}
	}
}

// TestPreemptionAtSchedulingPoints tests that a goroutine can be preempted at the scheduling points of
// pointCanaries under walk and pct, but not under shuffle.
func TestPreemptionAtSchedulingPoints(t *testing.T) {
	binary := build(t)
	for _, c := range pointCanaries() {
		for _, kind := range []string{"shuffle", "walk", "pct"} {
			schedule := detrt.Schedule{Kind: kind}
			if kind == "pct" {
				schedule.Window = 16
			}
			out, err := launch.Output(t.Context(), launch.Spec{Binary: binary, Main: c.name, Input: input(1, schedule)})
			if err != nil {
				t.Fatal(err)
			}
			switches := 0
			line, _, _ := bytes.Cut(out, []byte("\n"))
			for i := 1; i < len(line); i++ {
				if line[i] != line[i-1] {
					switches++
				}
			}
			if len(line) != 3*pointRepeats || (kind == "shuffle") != (switches == 2) {
				t.Errorf("%s, %s: order = %s, want %d steps, interleaved unless the schedule is shuffle",
					c.name, kind, line, 3*pointRepeats)
			}
		}
	}
}
