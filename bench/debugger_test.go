package bench_test

import (
	"fmt"
	"io"
	"testing"
	"time"

	"tribune/scenarios/report/debug"
	"tribune/scenarios/runner"
	"tribune/sim/runs/snapshots"
)

// BenchmarkStepBack goes back one event at a time from the end of a broad storm's fault phase. It takes each snapshot
// both from a copy, as the debugger does, and by a repetition of the run.
func BenchmarkStepBack(b *testing.B) {
	order := runner.Order{Scenario: parse(b, "storm: true\nfocus: broad\nduration: 60s\n"), Seed: 5}
	recorded, err := debug.Record(b.Context(), "", order, runner.Listener{})
	if err != nil {
		b.Fatal(err)
	}
	session := debug.New(recorded, io.Discard)
	defer session.Close()
	timed := func(f func() error) time.Duration {
		begin := time.Now()
		if err := f(); err != nil {
			b.Fatal(err)
		}
		return time.Since(begin)
	}
	event := len(recorded.Events) - 1
	for recorded.Events[event].At > recorded.Result.Healed {
		event--
	}
	first := timed(func() error { return session.Serve(b.Context(), fmt.Sprintf("goto #%d; nodes", event), nil) })
	var copied, repeated time.Duration
	for b.Loop() {
		event--
		copied += timed(func() error { return session.Serve(b.Context(), "back; nodes", nil) })
		repeated += timed(func() error {
			_, err := runner.LookAt(b.Context(), "", order, snapshots.Stop{Event: uint64(event)}, nil)
			return err
		})
	}
	b.ReportMetric(first.Seconds(), "first-s")
	b.ReportMetric(copied.Seconds()/float64(b.N), "copy-s/step")
	b.ReportMetric(repeated.Seconds()/float64(b.N), "repetition-s/step")
	b.ReportMetric(copied.Seconds()/repeated.Seconds(), "ratio")
	b.ReportMetric(0, "ns/op")
}
