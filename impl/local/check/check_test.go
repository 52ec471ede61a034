package check_test

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/system"
	"tribune/impl/local/check"
)

func TestInvalidDefinitions(t *testing.T) {
	const (
		second     = time.Second
		noInterval = "Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService checks"
	)
	for _, c := range []struct {
		d    api.CheckDefinition
		want string
	}{
		{api.CheckDefinition{}, "TTL must be > 0 for TTL checks"},
		{api.CheckDefinition{Interval: second}, "TTL must be > 0 for TTL checks"},
		{api.CheckDefinition{TTL: -1}, "TTL must be > 0 for TTL checks"},
		{api.CheckDefinition{Interval: second, TTL: second}, "Interval and TTL cannot both be specified"},
		{api.CheckDefinition{HTTP: "u", Interval: second, TTL: second}, "Interval and TTL cannot both be specified"},
		{api.CheckDefinition{HTTP: "u"}, noInterval},
		{api.CheckDefinition{HTTP: "u", TTL: second}, noInterval},
		{api.CheckDefinition{TCP: "a"}, noInterval},
		{api.CheckDefinition{UDP: "a"}, noInterval},
		{api.CheckDefinition{GRPC: "a"}, noInterval},
		{api.CheckDefinition{H2PING: "a"}, noInterval},
		{api.CheckDefinition{ScriptArgs: []string{"a"}, Interval: -1}, noInterval},
		{api.CheckDefinition{OSService: "a"}, noInterval},
		{api.CheckDefinition{OSService: "a", Interval: second}, "OSService checks are not supported"},
		{api.CheckDefinition{HTTP: "u", AliasService: "s", Interval: second}, "Interval cannot be set for Alias checks"},
		{api.CheckDefinition{AliasNode: "n", TTL: second}, "TTL must be not be set for Alias checks"},
		{api.CheckDefinition{TTL: second, OutputMaxSize: -1}, "MaxOutputMaxSize must be positive"},
		{api.CheckDefinition{TTL: second, FailuresBeforeWarning: 3, FailuresBeforeCritical: 2},
			"FailuresBeforeWarning can't be higher than FailuresBeforeCritical"},
		{api.CheckDefinition{ScriptArgs: []string{"a"}, Interval: second},
			"Scripts are disabled on this agent; to enable, configure 'enable_script_checks' or " +
				"'enable_local_script_checks' to true"},
	} {
		err := check.Config{}.Validate(c.d)
		if err == nil || err.Error() != c.want || fault.Of(err) != fault.Invalid {
			t.Errorf("Validate(%+v) = %v, want %q of kind fault.Invalid", c.d, err, c.want)
		}
		if k, err := (check.Config{}).Start(c.d); k != nil || err == nil {
			t.Errorf("Start(%+v) succeeded, want an error", c.d)
		}
	}
	for _, d := range []api.CheckDefinition{
		{TTL: second}, {HTTP: "u", Interval: second}, {ScriptArgs: []string{"a"}, Interval: second},
		{AliasService: "s"}, {AliasNode: "n"},
		{TTL: second, FailuresBeforeWarning: 2, FailuresBeforeCritical: 2, OutputMaxSize: 1},
	} {
		if err := (check.Config{Scripts: true}).Validate(d); err != nil {
			t.Errorf("Validate(%+v) = %v, want nil", d, err)
		}
	}
}

func TestFirstRunIsWithinInterval(t *testing.T) {
	inWorld(t, func(w *world) {
		const interval, count = time.Minute, 40
		w.handleCommands(exitingCommand(0, ""))
		for i := range count {
			k := w.start(api.CheckDefinition{CheckID: strconv.Itoa(i), ScriptArgs: []string{"x"}, Interval: interval})
			defer k.Stop()
		}
		first := map[string]time.Duration{}
		thirds := [3]int{}
		for len(first) < count {
			r := <-w.results
			if r.elapsed >= interval {
				w.Fatalf("%d checks ran in the first interval, want %d", len(first), count)
			}
			first[r.id] = r.elapsed
			thirds[r.elapsed*3/interval]++
		}
		for i, n := range thirds {
			if n == 0 {
				w.Errorf("first runs of %d checks by third of the interval = %v, want some at index %d",
					count, thirds, i)
			}
		}
	})
}

func TestIntervalBeginsAtEndOfRun(t *testing.T) {
	inWorld(t, func(w *world) {
		running := 0
		w.handleCommands(func(context.Context, system.Command) (int, error) {
			if running++; running > 1 {
				w.Error("a run started before the previous one ended, want one run at a time")
			}
			time.Sleep(7 * time.Second)
			running--
			return 0, nil
		})
		k := w.start(api.CheckDefinition{ScriptArgs: []string{"x"}, Interval: 2 * time.Second})
		last := (<-w.results).elapsed
		for range 5 {
			now := (<-w.results).elapsed
			if now-last != 9*time.Second {
				w.Errorf("time between results = %v, want 9s", now-last)
			}
			last = now
		}
		w.stopPromptly(k)
	})
}

func TestMinimumInterval(t *testing.T) {
	inWorld(t, func(w *world) {
		w.handleCommands(exitingCommand(0, ""))
		k := w.start(api.CheckDefinition{ScriptArgs: []string{"x"}, Interval: time.Millisecond})
		last := (<-w.results).elapsed
		for range 3 {
			now := (<-w.results).elapsed
			if now-last != time.Second {
				w.Errorf("time between results = %v, want 1s", now-last)
			}
			last = now
		}
		w.stopPromptly(k)
	})
}

func TestThresholds(t *testing.T) {
	inWorld(t, func(w *world) {
		exitStatuses := []int{0, 2, 2, 2, 0, 2, 0, 0, 0}
		want := []string{"passing", "", "warning", "critical", "", "", "", "passing", "passing"}
		w.handleCommands(func(context.Context, system.Command) (int, error) {
			next := exitStatuses[0]
			exitStatuses = exitStatuses[1:]
			return next, nil
		})
		k := w.start(api.CheckDefinition{
			ScriptArgs: []string{"x"}, Interval: 10 * time.Second,
			SuccessBeforePassing: 2, FailuresBeforeWarning: 2, FailuresBeforeCritical: 3,
		})
		var reported []string
		for range len(want) {
			time.Sleep(10 * time.Second)
			select {
			case r := <-w.results:
				reported = append(reported, r.status)
			default:
				reported = append(reported, "")
			}
		}
		w.stopPromptly(k)
		if !slices.Equal(reported, want) {
			w.Errorf("reported statuses = %q, want %q", reported, want)
		}
	})
}

func TestStopBeforeFirstRun(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, d := range []api.CheckDefinition{
			{HTTP: "http://10.0.0.2", Interval: time.Hour}, {TCP: "10.0.0.2:80", Interval: time.Hour}, {TTL: time.Hour},
		} {
			k := w.start(d)
			w.stopPromptly(k)
			w.stopPromptly(k) // a second Stop is harmless
		}
	})
}

func TestDefinitionWithSeveralProbes(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serve(":80", func(http.ResponseWriter, *http.Request) {})
		r := w.firstResult(api.CheckDefinition{HTTP: "http://10.0.0.2", TCP: "10.0.0.2:80", ScriptArgs: []string{"x"}})
		w.wantResult(r, "passing", "HTTP GET http://10.0.0.2: 200 OK Output: ")
		r = w.firstResult(api.CheckDefinition{TCP: "10.0.0.2:80", ScriptArgs: []string{"x"}})
		w.wantResult(r, "passing", "TCP connect 10.0.0.2:80: Success")
		r = w.firstResult(api.CheckDefinition{UDP: "10.0.0.2:53", GRPC: "10.0.0.2:80", H2PING: "10.0.0.2:80"})
		w.wantResult(r, "critical", "read udp 10.0.0.2:53: read: connection refused")
	})
}

func TestHurriedChecksRunSoonAndThenSpreadOut(t *testing.T) {
	inWorld(t, func(w *world) {
		const checks = 40
		for i := range checks {
			k := w.start(api.CheckDefinition{CheckID: strconv.Itoa(i), TCP: "10.0.0.2:1", Interval: time.Hour})
			defer k.Stop()
			k.Hurry()
		}
		time.Sleep(3 * time.Hour)
		runs := map[string][]time.Duration{}
		for len(w.results) > 0 {
			r := <-w.results
			runs[r.id] = append(runs[r.id], r.elapsed)
		}
		var secondRuns []time.Duration
		for id, times := range runs {
			if first := times[0].Round(time.Second); first > 10*time.Second {
				w.Errorf("check %s first ran %v after Hurry(), want at most 10s", id, first)
			}
			if pause := (times[2] - times[1]).Round(time.Second); pause != time.Hour {
				w.Errorf("check %s paused for %v after its second run, want 1h", id, pause)
			}
			secondRuns = append(secondRuns, times[1])
		}
		if spread := slices.Max(secondRuns) - slices.Min(secondRuns); spread < 20*time.Minute {
			w.Errorf("the second runs of %d checks lie within %v, want them spread over the interval of 1h", checks, spread)
		}
	})
}
