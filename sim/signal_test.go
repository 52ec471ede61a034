package sim_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"tribune/impl/host"
	"tribune/sim"
)

var errSignaled = errors.New("received a signal")

// exitOnSignal returns errSignaled a second after it receives SIGTERM or SIGINT, or ctx.Err() if ctx ends first.
func exitOnSignal(ctx context.Context) error {
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGTERM, os.Interrupt)
	select {
	case <-c:
		time.Sleep(time.Second) // simulate a graceful shutdown
		return errSignaled
	case <-ctx.Done():
		return ctx.Err()
	}
}

// handleOnlySIGINT handles SIGINT but not SIGTERM, and returns when its context is canceled.
func handleOnlySIGINT(ctx context.Context) error {
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	<-ctx.Done()
	return ctx.Err()
}

// signals tests Node.Stop on processes that handle SIGTERM, ignore it, or do neither.
func signals(s *fixture) {
	program := func(run func(context.Context) error) sim.Program {
		return func(ctx context.Context, _ host.Host, _ *slog.Logger) error { return run(ctx) }
	}
	programs := map[string]struct {
		run  func(context.Context) error
		want error
	}{
		"notified": {exitOnSignal, errSignaled},
		"context": {func(ctx context.Context) error {
			ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
			defer stop()
			<-ctx.Done()
			return errors.Join(errSignaled, context.Cause(ctx))
		}, errSignaled},
		"another signal": {handleOnlySIGINT, context.Canceled},
		"stopped": {func(ctx context.Context) error {
			c := make(chan os.Signal, 1)
			signal.Notify(c, syscall.SIGTERM)
			signal.Stop(c)
			<-ctx.Done()
			return ctx.Err()
		}, context.Canceled},
		"ignored": {func(ctx context.Context) error {
			signal.Ignore(syscall.SIGTERM)
			<-ctx.Done()
			return ctx.Err()
		}, sim.ErrStopTimeout},
		"reset": {func(ctx context.Context) error {
			signal.Ignore(syscall.SIGTERM)
			signal.Reset(syscall.SIGTERM)
			<-ctx.Done()
			return ctx.Err()
		}, context.Canceled},
	}
	other := s.node("other")
	other.Start(program(exitOnSignal))
	for name, p := range programs {
		n := s.node(name)
		for range 2 { // handlers must not outlive their process
			n.Start(program(p.run))
			time.Sleep(time.Second)
			if err := n.Stop(10 * time.Second); !errors.Is(err, p.want) {
				s.errorf("%s: Stop() = %v, want %v", name, err, p.want)
			}
			n.Kill()
		}
		n.Start(program(func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}))
		if err := n.Stop(10 * time.Second); !errors.Is(err, context.Canceled) {
			s.errorf("%s: Stop() of a later process without handlers = %v, want %v", name, err, context.Canceled)
		}
	}
	if !other.Running() {
		s.errorf("Running() = false (Err() = %v) on a node that got no signal, want true", other.Err())
	}
	paused := s.node("paused")
	paused.Start(program(exitOnSignal))
	time.Sleep(time.Second)
	resume := paused.Pause()
	s.After(5*time.Second, resume)
	if err := paused.Stop(10 * time.Second); !errors.Is(err, errSignaled) {
		s.errorf("Stop() of a paused process = %v, want %v", err, errSignaled)
	}
}
