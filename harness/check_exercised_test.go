package harness_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

// exerciseSystems returns two-node systems whose Check accepts every history. In some of them a node does not
// recover, a kind of operation never succeeds, or no fault is injected.
func exerciseSystems(newSystem func(func(*harness.System)) harness.System) harness.Systems {
	pair := func(change func(*harness.System)) harness.System {
		return newSystem(func(s *harness.System) {
			s.Nodes, s.Duration, s.Settle = []string{"a", "b"}, 3*time.Second, 5*time.Second
			s.Check = func([]linearizability.Op) string { return "" }
			change(s)
		})
	}
	// withLockFile makes each node create a lock file that it never removes, and call onLocked if it exists at startup.
	withLockFile := func(onLocked func(context.Context, host.Host) error) func(*harness.System) {
		return func(s *harness.System) {
			s.Program = program(func(ctx context.Context, h host.Host) error {
				if _, err := h.FS().OpenFile("/lock", os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600); err != nil {
					if err := onLocked(ctx, h); err != nil {
						return err
					}
				}
				return serveRegister(h, func() {}, ctx)
			})
		}
	}
	errLocked := errors.New("locked")
	return harness.Systems{
		"pair":       pair(func(*harness.System) {}),
		"pair-stale": pair(withLockFile(func(context.Context, host.Host) error { return errLocked })),
		"pair-stale-late": pair(withLockFile(func(context.Context, host.Host) error {
			time.Sleep(1200 * time.Millisecond)
			return errLocked
		})),
		"pair-stale-briefly": pair(withLockFile(func(context.Context, host.Host) error {
			if time.Now().Second() < 5 {
				return errLocked
			}
			return nil
		})),
		"pair-waits": pair(withLockFile(func(ctx context.Context, _ host.Host) error { <-ctx.Done(); return ctx.Err() })),
		"pair-no-puts": pair(func(s *harness.System) {
			s.Do = func(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
				if o.Kind == linearizability.Put {
					return errors.New("read-only")
				}
				return doRegister(ctx, c, o)
			}
		}),
		"pair-strict": pair(func(s *harness.System) { s.Strict = true }),
		"pair-untriggered": pair(func(s *harness.System) {
			s.Faults = nemesis.Mix{Kinds: []string{"kill"}, Percent: 100, Triggered: 100,
				Triggers: slices.DeleteFunc(nemesis.Triggers(),
					func(t nemesis.Trigger) bool { return t.Name != "disk-failure" })}
		}),
		"pair-dates": pair(func(s *harness.System) {
			s.Do = func(_ context.Context, _ *harness.Client, o *linearizability.Op) error {
				o.Seen = time.Now().UTC().Format(time.DateOnly)
				return nil
			}
		}),
	}
}

func TestExerciseGapsAreReported(t *testing.T) {
	kill := nemesis.Fault{Kind: "kill", Target: "a", At: nemesis.Duration{Duration: time.Second}}
	untriggered := nemesis.Fault{Kind: "pause", Target: "b", Aim: nemesis.TriggerCondition{On: "disk-failure"}}
	optional := untriggered
	optional.Optional = true
	faults := func(all ...nemesis.Fault) []nemesis.Fault { return all }
	const down, missed = "a node does not recover: a ", " (pause) was never injected: its trigger disk-failure never fired"
	for i, c := range []struct {
		harness.Case
		severity exercise.Severity // of the only gap; "": there is none
		text     string
	}{
		{harness.Case{System: "pair", Faults: faults(kill)}, "", ""},
		{harness.Case{System: "pair-stale", Faults: faults(kill)}, exercise.Failure, down + "failed "},
		{harness.Case{System: "pair-stale-late", Faults: faults(kill)}, exercise.Failure, down + "failed "},
		{harness.Case{System: "pair-stale-briefly", Faults: faults(kill)}, "", ""},
		{harness.Case{System: "pair-stale", Faults: faults(kill), Allow: harness.Allow{Down: []string{"a"}}},
			exercise.Note, down},
		{harness.Case{System: "pair-waits", Faults: faults(kill)}, exercise.Failure, down + "has no listening socket"},
		{harness.Case{System: "pair-no-puts"}, exercise.Failure, "no put succeeded: "},
		{harness.Case{System: "pair-no-puts", Allow: harness.Allow{Failing: []string{"put"}}}, exercise.Note, "no put"},
		{harness.Case{System: "pair", Faults: faults(untriggered)}, exercise.Failure, "fault 1" + missed},
		{harness.Case{System: "pair", Faults: faults(kill, untriggered)}, exercise.Warning, "fault 2" + missed},
		{harness.Case{System: "pair-strict", Faults: faults(kill, untriggered)}, exercise.Failure, "fault 2" + missed},
		{harness.Case{System: "pair-strict", Faults: faults(optional)}, exercise.Note, "optional faults"},
	} {
		r, err := systems().Run(t.Context(), c.Case)
		if err != nil {
			t.Fatal(err)
		}
		var got exercise.Gap
		if len(r.Exercised.Gaps) > 0 {
			got = r.Exercised.Gaps[0]
		}
		if len(r.Exercised.Gaps) > 1 || got.Severity != c.severity || !strings.HasPrefix(got.Text, c.text) {
			t.Errorf("%d: Run(%s): gaps = %v, want at most one, with severity %q and prefix %q", i, c.System,
				r.Exercised.Gaps, c.severity, c.text)
		}
		if fails := c.severity == exercise.Failure; fails && r.Problem != got.Text || !fails && r.Problem != "" {
			t.Errorf("%d: Run(%s): problem = %q with a gap of severity %q; want the gap's text for a failure, else none",
				i, c.System, r.Problem, c.severity)
		}
	}
}

func TestSearchNamesFaultsThatAreNeverInjected(t *testing.T) {
	var out strings.Builder
	f, err := systems().Find(t.Context(), "pair-untriggered",
		harness.Search{Last: 1, Logf: func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }})
	if f != nil || err != nil {
		t.Fatalf("Find() = %v, %v; want no finding", f, err)
	}
	for _, want := range []string{"nothing is wrong, with 1 warning", " get, ", "faults: none; never injected: kill"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("Find() logged\n%swant %q in it", &out, want)
		}
	}
}

func TestCaseStartSetsTheDate(t *testing.T) {
	for start, want := range map[string]string{
		"": "2026-01-01", "2000-01-01": "2000-01-01", "2038-01-19T23:00:00-02:00": "2038-01-20",
	} {
		r, err := systems().Run(t.Context(), harness.Case{System: "pair-dates", Start: start})
		if err != nil {
			t.Fatal(err)
		}
		if first := r.History[0]; first.Seen != want || first.Call > time.Second {
			t.Errorf("Run(Start: %q): first operation saw %s at %v, want %s within 1s",
				start, first.Seen, first.Call, want)
		}
	}
	_, err := systems().Run(t.Context(), harness.Case{System: "pair-dates", Start: "1970-01-01"})
	if err == nil || !strings.Contains(err.Error(), "is not in the years 2000 to 2060") {
		t.Errorf("Run() from 1970 = %v, want an error with the range of years", err)
	}
}

func TestBriefReplay(t *testing.T) {
	kill := nemesis.Fault{Kind: "kill", Target: "n"}
	kill.At.Duration, kill.Every.Duration = time.Second, 2*time.Second
	var out strings.Builder
	r, err := systems().Replay(t.Context(), harness.Case{System: "forgets", Seed: 1, Faults: []nemesis.Fault{kill}},
		harness.ReplayOptions{Lines: &out, Brief: true})
	if err != nil || len(r.Anomalies) == 0 {
		t.Fatalf("Replay() = %q, %v; want anomalies", r.Problem, err)
	}
	want := []string{"kill -9 of n", "start 2", "serving the register", "-harness.all prints"}
	for _, id := range r.Anomalies[0].Ops {
		o := r.History[id]
		want = append(want, fmt.Sprintf("%.9f  client%d", o.Return.Seconds(), o.Client))
	}
	for _, text := range want {
		if !strings.Contains(out.String(), text) {
			t.Errorf("Replay() printed\n%swant %q in it", &out, text)
		}
	}
	if n := strings.Count(out.String(), "\n"); n > 60 {
		t.Errorf("Replay() printed %d lines for %d operations, want at most 60", n, len(r.History))
	}
}
