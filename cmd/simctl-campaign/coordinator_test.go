package main

import (
	"context"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"tribune/cmd/internal/campaignflags"
	"tribune/sim/explore/worker"
)

func startTestServer(t testing.TB) *embeddedServer {
	t.Helper()
	s, err := startServer(t.Context(), t.TempDir(), 0, newConsole(io.Discard, io.Discard))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	return s
}

// must retries an operation as the command does, since a request can time out on a busy machine.
func must(t *testing.T, op func(context.Context) error) {
	t.Helper()
	if err := retry(t.Context(), newConsole(io.Discard, io.Discard), func() error { return op(t.Context()) }); err != nil {
		t.Fatal(err)
	}
}

// loadedCoordinator returns the coordinator of a campaign of three cases. It has issued none yet.
func loadedCoordinator(t *testing.T) *coordinator {
	t.Helper()
	o := campaignflags.Options{Name: "test", URL: startTestServer(t).ClientURL(), Cases: 3, Lease: time.Second}
	out := newConsole(io.Discard, io.Discard)
	s, err := connect(o, out)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	c := newCoordinator(o, s, identity{Build: "a"}, out)
	must(t, c.load)
	return c
}

func TestResultsCountOnce(t *testing.T) {
	t.Parallel()
	c := loadedCoordinator(t)
	workerStore := c.store.clone()
	failed := worker.Result{Failure: &worker.Failure{Cause: "bug"}}
	for _, r := range []result{
		{Identity: c.identity, Number: 1, Took: 1, Result: failed},
		{Identity: c.identity, Number: 1, Took: 1, Result: failed},
		{Identity: identity{Build: "b"}, Number: 2, Took: 1000, Result: failed},
		{Identity: c.identity, Number: 4, Took: 1000}, // never issued
		{Identity: c.identity, Number: 2, Took: 10},
		{Identity: c.identity, Number: 3, Took: 100},
	} {
		must(t, func(ctx context.Context) error { return publish(ctx, workerStore, "results", r) })
	}
	if err := c.run(t.Context(), func(status) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if s := c.status(); s.Cases != 3 || s.Busy != 111 || len(s.Findings) != 1 || s.Findings[0].Cases != 1 {
		t.Errorf("status() = %+v, want 3 cases that took 111ns in total, of which one failed", s)
	}
}

// A coordinator can fail after it has saved the numbers of cases, and before it has queued them.
func TestLostCasesAreRequeued(t *testing.T) {
	t.Parallel()
	c := loadedCoordinator(t)
	must(t, func(ctx context.Context) error {
		if err := c.load(ctx); err != nil {
			return err
		}
		c.ledger.state.Last, c.ledger.state.Outstanding = 3, ranges{{1, 3}}
		return c.save(ctx)
	})
	ctx, stop := context.WithCancel(t.Context())
	_ = c.run(ctx, func(status) error {
		if queued, _ := c.store.queued(ctx); len(queued) == 3 {
			stop()
		}
		return nil
	})
	if ctx.Err() == nil {
		t.Error("run() returned before it queued the three outstanding cases, want them requeued")
	}
	stop()
}

func TestRenewUsesOnlyTheCorpusOfItsInput(t *testing.T) {
	t.Parallel()
	c := loadedCoordinator(t)
	c.options.Renew = true
	c.identity.Input = "first"
	must(t, c.load)
	for _, e := range []corpusEntry{
		{worker.Entry{Features: []string{"of 0.7.0"}}, ""},
		{worker.Entry{Features: []string{"of first"}}, "first"},
		{worker.Entry{Features: []string{"of second"}}, "second"},
	} {
		must(t, func(ctx context.Context) error { return publish(ctx, c.store, "corpus", e) })
	}
	for _, night := range []struct {
		id   identity
		want []string
	}{
		{identity{"b", "first"}, []string{"of 0.7.0", "of first"}},
		{identity{"b", "second"}, []string{"of second"}},
		{identity{"c", "third"}, nil},
		{identity{"c", "first"}, []string{"of 0.7.0", "of first"}},
	} {
		c.identity = night.id
		must(t, c.load)
		if got := slices.Sorted(maps.Keys(c.ledger.features)); !slices.Equal(got, night.want) {
			t.Errorf("load() as %v has the states %q, want %q", night.id, got, night.want)
		}
	}
}
