package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/sim/detrt"
	"tribune/sim/launch"
)

const pkg = "tribune/sim/detrt/canary"

var withAllPatches = sync.OnceValues(func() (string, error) { return launch.Build(launch.Options{Package: pkg}) })

func build(t *testing.T, omit ...string) string {
	t.Helper()
	binary, err := withAllPatches()
	if len(omit) > 0 {
		binary, err = launch.Build(launch.Options{Package: pkg, Omit: omit})
	}
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

// perturbations are changes to the real process that must not change a run.
var perturbations = []struct {
	name string
	launch.Perturb
}{
	{"plain", launch.Perturb{}},
	{"plain again", launch.Perturb{}},
	{"environment", launch.Perturb{EnvBytes: 64 << 10}},
	{"ticker", launch.Perturb{Ticker: time.Millisecond}},
	{"ballast", launch.Perturb{Ballast: 8 << 20}},
	{"extra GC", launch.Perturb{ExtraGC: 1}},
	{"hash", launch.Perturb{Hash: true}},
	{"everything", launch.Perturb{EnvBytes: 4096, Ticker: 100 * time.Microsecond, Ballast: 3 << 20, ExtraGC: 2,
		Hash: true}},
}

// runPerturbed runs a canary once under each perturbation that applies to it, and returns the names of the
// perturbations by outcome: a hash of the output, or an error.
// A run counts as hung if virtual time does not advance for hangTimeout of real time.
func runPerturbed(t *testing.T, binary, name string, seed uint64, schedule detrt.Schedule,
	hangTimeout time.Duration) map[string][]string {
	t.Helper()
	outcomes := map[string][]string{}
	for _, p := range perturbations {
		if name == "addresses" && (p.Ticker > 0 || p.ExtraGC > 0) {
			continue // these change addresses: the ticker allocates memory, and a GC cycle reorders free memory
		}
		var stderr bytes.Buffer
		out, err := launch.Output(t.Context(), launch.Spec{
			Binary: binary, Main: name, Input: input(seed, schedule), Perturb: p.Perturb,
			Stderr: &stderr, Watch: hangTimeout,
		})
		outcome := fmt.Sprintf("%x", sha256.Sum256(out))[:16]
		if err != nil {
			outcome = err.Error()
			if strings.Contains(stderr.String(), "node culprit") {
				outcome += ", naming the node"
			}
		}
		outcomes[outcome] = append(outcomes[outcome], p.name)
	}
	return outcomes
}

// TestLongCanariesAreEqualUnderPerturbations tests the determinism of the patched runtime.
func TestLongCanariesAreEqualUnderPerturbations(t *testing.T) {
	testenv.Long(t)
	binary := build(t)
	stop := loadCPU()
	defer stop()
	schedules := []detrt.Schedule{{}, {Kind: "pct", Window: 64}, {Kind: "walk", Go: true, Sync: true, Atomic: true, Wake: true}}
	for _, c := range append(canaries(), canary{name: "race-check-then-act"}) {
		if c.name == "stuck" || c.name == "timed-loop" || c.name == "idle" {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			for seed, schedule := range schedules {
				got := runPerturbed(t, binary, c.name, uint64(seed+1), schedule, time.Minute)
				for outcome := range got {
					if len(got) != 1 || strings.HasPrefix(outcome, "run ") {
						t.Errorf("seed %d, %v: perturbations by outcome = %v, want a single, successful outcome",
							seed+1, schedule, got)
						break
					}
				}
			}
		})
	}
}

// loadCPU keeps a CPU busy until stop is called.
func loadCPU() (stop func()) {
	quit, done := make(chan bool), make(chan bool)
	go func() {
		defer close(done)
		for {
			select {
			case <-quit:
				return
			default:
				_ = burn(100)
			}
		}
	}()
	return func() { close(quit); <-done }
}

// TestLongSeedsExploreSchedules tests that nearly every seed gives a new order to a program that prints
// the order of its goroutines.
func TestLongSeedsExploreSchedules(t *testing.T) {
	testenv.Long(t)
	binary := build(t)
	const seeds = 200
	orders := map[string]int{}
	for seed := range seeds {
		out, err := launch.Output(t.Context(), launch.Spec{Binary: binary, Main: "order",
			Input: input(uint64(seed), detrt.Schedule{})})
		if err != nil {
			t.Fatal(err)
		}
		orders[string(out)]++
	}
	if len(orders) < 195 {
		t.Errorf("%d seeds gave %d orders, want at least 195", seeds, len(orders))
	}
}

func TestOptionalPointsInterleave(t *testing.T) {
	for _, c := range optionalCanaries() {
		for text, want := range map[string]bool{"walk": false, "walk+" + strings.Split(c.name, "-")[1]: true} {
			schedule, err := detrt.ParseSchedule(text)
			if err != nil {
				t.Fatal(err)
			}
			out, err := launch.Output(t.Context(), launch.Spec{Binary: build(t), Main: c.name, Input: input(1, schedule)})
			if turns := slices.Compact(bytes.TrimSpace(out)); err != nil || (len(turns) > 3) != want {
				t.Errorf("%s under %s: turns = %s, %v; want them interleaved: %v", c.name, text, turns, err, want)
			}
		}
	}
}

func TestTimersFollowRateChanges(t *testing.T) {
	out, err := launch.Output(t.Context(), launch.Spec{Binary: build(t), Main: "rate-change",
		Input: input(1, detrt.Schedule{})})
	if err != nil {
		t.Fatal(err)
	}
	// The node's clock runs at rate 1 until 10 s of true time, at 5/4 until 14 s, and then at 1/2.
	for localTime, trueTime := range map[string]string{
		"tick 12s": "00:11.6", "tick 16s": "00:16", "slept 20s": "00:24", "idle 22s": "00:28", "idle 44s": "01:12",
	} {
		if want := localTime + " 2000-01-01 00:" + trueTime + " "; !strings.Contains(string(out), want) {
			t.Errorf("output of rate-change:\n%s\nwant it to contain %q", out, want)
		}
	}
}

// A branch differs from its parent in timers that are not yet due, and a copy of a run resets such timers.
func TestLaterTimersDoNotChangeARun(t *testing.T) {
	var outputs [2][]string
	for i, name := range []string{"timers-alone", "timers-among-others"} {
		out, err := launch.Output(t.Context(), launch.Spec{Binary: build(t), Main: name, Input: input(1, detrt.Schedule{})})
		if err != nil {
			t.Fatal(err)
		}
		outputs[i] = append(strings.Split(string(out), "\n"), "the end")
	}
	for i, want := range outputs[0] {
		if got := outputs[1][i]; got != want {
			t.Fatalf("line %d of the output among later timers = %q, want %q as without them", i+1, got, want)
		}
	}
}

// TestLongWatchdogNamesStuckNode tests that an endless computation is reported with its stack and its
// node. The other stacks are left out only for a loop that reads the clock.
func TestLongWatchdogNamesStuckNode(t *testing.T) {
	testenv.Long(t)
	const otherStack = "time.Sleep"
	for _, c := range []struct {
		main   string
		want   []string
		absent string
	}{
		{"stuck", []string{"virtual time stands still at 0 ns", "node culprit", "main.spinForever", otherStack}, detrt.TimedLoop},
		{"timed-loop", []string{"virtual time stands still at ", detrt.TimedLoop, "node culprit", "main.hashForAnHour"}, otherStack},
	} {
		var stderr bytes.Buffer
		_, err := launch.Output(t.Context(), launch.Spec{
			Binary: build(t), Main: c.main, Input: input(1, detrt.Schedule{}), Stderr: &stderr, Watch: 3 * time.Second,
		})
		if err == nil {
			t.Errorf("launch.Output(%s) error = nil, want the watchdog to abort the run", c.main)
		}
		lacks := func(want string) bool { return !strings.Contains(stderr.String(), want) }
		if slices.ContainsFunc(c.want, lacks) || !lacks(c.absent) {
			t.Errorf("launch.Output(%s) printed:\n%s\nwant %q, and not %q", c.main, stderr.String(), c.want, c.absent)
		}
	}
}

// TestLongWatchdogEndsIdleRun tests that a run does not wait forever for an event outside the world.
func TestLongWatchdogEndsIdleRun(t *testing.T) {
	testenv.Long(t)
	var stderr bytes.Buffer
	_, err := launch.Output(t.Context(), launch.Spec{
		Binary: build(t), Main: "idle", Input: input(1, detrt.Schedule{}), Stderr: &stderr, Watch: time.Second,
	})
	if err == nil || !strings.Contains(stderr.String(), "virtual time stands still at 0 ns") {
		t.Errorf("idle run: error = %v, want the watchdog to abort it; stderr:\n%s", err, stderr.String())
	}
}

// TestLongWatchdogIgnoresTimeWhileStopped tests that Ctrl-Z and fg do not count as a hang.
func TestLongWatchdogIgnoresTimeWhileStopped(t *testing.T) {
	testenv.Long(t)
	const hangTimeout = 3 * time.Second
	binary := build(t)
	var stderr bytes.Buffer
	begin := time.Now()
	child, err := launch.Spawn(t.Context(), launch.Spec{
		Binary: binary, Main: "stuck", Input: input(1, detrt.Schedule{}), Stderr: &stderr, Watch: hangTimeout,
	})
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(hangTimeout / 3)
	stopErr := child.Signal(syscall.SIGSTOP)
	runningTime := time.Since(begin)
	time.Sleep(hangTimeout)
	resumed := time.Now()
	if err := errors.Join(stopErr, child.Signal(syscall.SIGCONT)); err != nil {
		t.Error(err)
	}
	_ = child.Wait() // the watchdog ends it
	// A slow machine can only lengthen this time.
	if runningTime += time.Since(resumed); runningTime < hangTimeout {
		t.Errorf("the watchdog ended a run that had run for %v, want at least %v:\n%s", runningTime, hangTimeout,
			stderr.String())
	}
}

// TestLongStoppedNodesHoldNoLocks tests that a node whose critical sections do not block leaves no shared lock
// behind if it is paused, is killed or panics, under schedules that preempt goroutines.
func TestLongStoppedNodesHoldNoLocks(t *testing.T) {
	testenv.Long(t)
	binary := build(t)
	for _, schedule := range []detrt.Schedule{{Kind: "walk"}, {Kind: "pct", Depth: 2, Window: 64},
		{Kind: "pct", Depth: 3}} {
		for seed := range uint64(5) {
			out, err := launch.Output(t.Context(), launch.Spec{Binary: binary, Main: "stop-with-lock",
				Input: input(seed, schedule), Stderr: &bytes.Buffer{}})
			const want = "pause: leaked locks: 0\nfreeze: leaked locks: 0\npanic: leaked locks: 0\n"
			if err != nil || string(out) != want {
				t.Errorf("schedule %v, seed %d: output = %q, %v; want %q", schedule, seed, out, err, want)
			}
		}
	}
}

// TestChildEndsWithItsContext tests that a canceled run leaves no process.
func TestChildEndsWithItsContext(t *testing.T) {
	binary := build(t)
	ctx, cancel := context.WithCancel(t.Context())
	child, err := launch.Spawn(ctx, launch.Spec{Binary: binary, Main: "stuck", Input: input(1, detrt.Schedule{}),
		Stderr: &bytes.Buffer{}})
	cancel()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Wait(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("Wait() = %v, want the child to be killed", err)
	}
}

// neededBy maps patches to the canaries that show their effects. Some patches have no entry, such as those that
// others need in order to compile.
var neededBy = map[string]string{
	"process-seed":                "process-seed",
	"rand":                        "rand",
	"select":                      "select",
	"timer-order":                 "timer-order",
	"select-order select-ordered": "select-timers", // neither compiles without the other
	"crypto":                      "crypto",
	"portable-hash":               "portable-hash",
	"identity-hash":               "identity-hash",
	"identity-free":               "identity-free",
	"heap-pages":                  "addresses",
	"heap-objects":                "addresses",
	"heap-stacks":                 "addresses",
	"heap-buffers":                "addresses",
	"put":                         "outside",
	"yield":                       "yield",
	"no-preemption":               "no-preemption",
	"one-cpu":                     "one-cpu",
	"mutex-idle":                  "mutex-idle",
	"mutex-clock":                 "mutex-clock",
	"now":                         "clocks",
	"nano":                        "clocks",
	"start-nano":                  "monotonic",
	"advance":                     "busy-loop",
	"sleep":                       "clocks",
	"new-timer":                   "clocks",
	"reset-timer":                 "clocks",
	"idle-timer":                  "rate-change",
	"timer-stop timer-unblock":    "timers-among-others",
	"node-inherit":                "clocks",
	"node-header":                 "stuck",
	"panic":                       "panic",
	"timer-enter":                 "clocks",
	"dead-stacks":                 "memory",
	"node-semaphore":              "dead-waiter",
	"point-send":                  "point-send",
	"point-receive":               "point-receive",
	"point-close":                 "point-close",
	"point-select":                "point-select",
	"point-lock":                  "point-lock",
	"point-rlock":                 "point-rlock",
	"point-once":                  "point-once",
	"point-pool":                  "point-pool",
}

// TestLongExtraPatchesAreNeeded omits the patches of one key of neededBy at a time. The outcomes of its canary must then
// differ from the outcomes with all patches. Each key takes a build of the whole program, so by default the
// test tries only two. TRIBUNE_CANARIES selects others: "all" for all of neededBy, or a comma-separated list
// of its keys.
func TestLongExtraPatchesAreNeeded(t *testing.T) {
	testenv.Long(t)
	names := []string{"rand", "mutex-clock"}
	switch v := os.Getenv("TRIBUNE_CANARIES"); v {
	case "":
	case "all":
		names = slices.Sorted(maps.Keys(neededBy))
	default:
		names = strings.Split(v, ",")
	}
	patched := build(t)
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			schedule := detrt.Schedule{}
			if strings.HasPrefix(name, "point-") {
				schedule.Kind = "walk"
			}
			const hangTimeout = 5 * time.Second // some canaries hang without their patch
			want := runPerturbed(t, patched, neededBy[name], 1, schedule, hangTimeout)
			got := runPerturbed(t, build(t, strings.Fields(name)...), neededBy[name], 1, schedule, hangTimeout)
			if maps.EqualFunc(want, got, slices.Equal) {
				t.Errorf("outcomes of canary %s without patch %s = %v, want them to differ from those with the patch",
					neededBy[name], name, got)
			}
			t.Logf("%d outcomes: %v", len(got), got)
		})
	}
}
