// Command simctl-campaign runs a campaign on NATS JetStream: a search for failing cases that can be resumed, and run
// on many machines (docs/harness/ci.md). Users start it with simctl campaign. It is a module of its own, so that
// the main module does not depend on NATS.
//
//	simctl-campaign [options] PROGRAM [ARGUMENT...]
//
// The program is the executor: it generates, runs and shrinks cases, by the protocol of package tribune/sim/explore/worker.
//
// One coordinator queues the numbers of cases. Any number of workers take them, and publish a result before they
// acknowledge a number. JetStream delivers a number again if its worker stops responding, so no case is lost.
// The coordinator counts a result only if its number is outstanding, and saves the counts together with the
// outstanding numbers by one compare-and-set before it acknowledges the result. So no case is counted twice.
// After a transient NATS error, the coordinator loads its state again, just as after a crash.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"

	"tribune/cmd/internal/campaignflags"
)

// Exit statuses, the same as simctl's.
const (
	exitOK          = 0
	exitFailed      = 1
	exitInput       = 2
	exitInterrupted = 130
)

// errFindings means that the campaign has findings, or gaps that all its cases share. They were printed.
var errFindings = errors.New("the campaign has failed")

// inputError is an error that the user must correct.
type inputError struct{ error }

func badInput(format string, args ...any) error { return inputError{fmt.Errorf(format, args...)} }

func main() {
	// An empty list would mean all signals, but SIGTERM always remains: Go keeps only SIGINT and SIGHUP ignored
	// if the parent process ignored them.
	signals := slices.DeleteFunc([]os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}, signal.Ignored)
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

// run runs the command and returns its exit status.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var o campaignflags.Options
	f := flag.NewFlagSet("simctl-campaign", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.Usage = func() {
		fmt.Fprint(stderr, "Usage: simctl-campaign [options] PROGRAM [ARGUMENT...]\n\n"+
			"simctl starts this program; see simctl help campaign.\n")
	}
	o.Define(f)
	if err := f.Parse(args); errors.Is(err, flag.ErrHelp) {
		return exitOK
	} else if err != nil {
		return exitInput
	}
	out := newConsole(stdout, stderr)
	err := o.Check(f)
	switch {
	case err != nil:
		err = inputError{err}
	case f.NArg() == 0 && (!o.Results || o.Name == ""):
		f.Usage()
		return exitInput
	default:
		err = campaign(ctx, o, f.Args(), out)
	}
	switch {
	case err == nil:
		return exitOK
	case errors.Is(err, errFindings):
		return exitFailed
	case ctx.Err() != nil && errors.Is(err, context.Canceled):
		out.warnf("interrupted")
		return exitInterrupted
	}
	out.warnf("simctl campaign: %v", err)
	if errors.As(err, new(inputError)) {
		return exitInput
	}
	return exitFailed
}

// campaign starts the executor, connects to NATS, and runs in the mode that the options select.
func campaign(ctx context.Context, o campaignflags.Options, program []string, out *console) error {
	var ex *executor
	if len(program) > 0 {
		var err error
		if ex, err = startExecutor(ctx, program, out.stderr); err != nil {
			return err
		}
		defer ex.close()
		o.Name = cmp.Or(o.Name, defaultName(ex.hello.Name))
	}
	o.Report = cmp.Or(o.Report, filepath.Join("runs", "campaign", o.Name))
	var server *embeddedServer
	if o.URL == "" {
		o.Data = cmp.Or(o.Data, filepath.Join("runs", "campaign", o.Name+".data"))
		if _, err := os.Stat(o.Data); o.Results && err != nil {
			return badInput("cannot open the campaign %s: %w; give its -data or -url", o.Name, err)
		}
		var err error
		if server, err = startServer(ctx, o.Data, o.Port, out); err != nil {
			return err
		}
		defer server.close()
		o.URL = server.ClientURL()
	}
	s, err := connect(o, out)
	if err != nil {
		return err
	}
	defer s.close()
	switch {
	case o.Join:
		return join(ctx, o, s, ex, out)
	case o.Results:
		return results(ctx, o, s, out)
	}
	err = coordinate(ctx, o, s, ex, out)
	if server != nil && (err == nil || errors.Is(err, errFindings)) {
		server.awaitWorkers(ctx)
	}
	return err
}

// defaultName derives a valid campaign name from the name of a scenario or test.
func defaultName(name string) string {
	name = regexp.MustCompile(`[^A-Za-z0-9_-]+`).ReplaceAllString(name, "-")
	return cmp.Or(name[:min(len(name), 100)], "campaign")
}

// join runs a worker for a campaign that another process coordinates.
func join(ctx context.Context, o campaignflags.Options, s *store, ex *executor, out *console) error {
	workCtx := ctx
	if o.For > 0 {
		// Not a deadline: JetStream would use it in place of the timeout of each request.
		var cancel context.CancelFunc
		workCtx, cancel = context.WithCancel(ctx)
		defer cancel()
		defer time.AfterFunc(o.For, cancel).Stop()
	}
	w := &runner{store: s, executor: ex, out: out, parallel: o.Parallel}
	err := w.run(workCtx)
	if ctx.Err() == nil && workCtx.Err() != nil {
		err = nil
	}
	if n := w.cases.Load(); err == nil || n > 0 {
		out.printf("%s: this worker ran %s", o.Name, count(n, "case"))
	}
	return err
}

// results reports a campaign without changing it.
func results(ctx context.Context, o campaignflags.Options, s *store, out *console) error {
	r, err := newReport(o, out)
	if err != nil {
		return err
	}
	var l *ledger
	err = retry(ctx, out, func() (err error) {
		if err = s.open(ctx); err == nil {
			l, err = openLedger(ctx, s)
		}
		if isAbsent(err) || err == nil && l.revision == 0 {
			return badInput("there is no campaign %s at %s", o.Name, s.address())
		}
		if err != nil {
			return err
		}
		return l.load(ctx)
	})
	if err != nil {
		return err
	}
	return r.finish(l.status(o.Name))
}

// coordinate runs the coordinator, and a worker beside it unless -parallel is 0.
func coordinate(ctx context.Context, o campaignflags.Options, s *store, ex *executor, out *console) error {
	r, err := newReport(o, out)
	if err != nil {
		return err
	}
	c := newCoordinator(o, s, ex.identity(), out)
	if err := retry(ctx, out, func() error { return c.load(ctx) }); err != nil {
		return err
	}
	first := c.status()
	out.printf("%s: %s with %s in parallel here; NATS at %s", o.Name, first.startMessage(), count(o.Parallel, "run"),
		s.address())
	if err := r.update(first); err != nil {
		return err
	}
	if o.HTTP != "" {
		p, err := servePage(o.HTTP, r)
		if err != nil {
			return err
		}
		defer p.close()
		out.printf("  progress: %s", p.url)
	}

	workCtx, stop := context.WithCancelCause(ctx)
	var local sync.WaitGroup
	if o.Parallel > 0 {
		// The worker needs its own store, since the coordinator replaces its store's handles after an error.
		w := &runner{store: s.clone(), executor: ex, out: out, parallel: o.Parallel, local: true}
		local.Go(func() {
			if err := w.run(workCtx); err != nil {
				stop(err)
			}
		})
	}
	err = c.run(workCtx, r.update)
	if err != nil && ctx.Err() == nil && workCtx.Err() != nil {
		err = context.Cause(workCtx)
	}
	stop(nil)
	local.Wait()

	last := r.latest()
	if last.Phase != finished {
		last.Phase = stopped
	}
	if ctx.Err() != nil { // if there are findings, the exit status reports them and not the interruption
		return cmp.Or(r.finish(last), err)
	}
	last.Err = err
	reportErr := r.finish(last)
	if err != nil && errors.Is(reportErr, errFindings) {
		return err
	}
	return errors.Join(err, reportErr)
}
