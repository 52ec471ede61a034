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

// notified ends when it receives a signal.
func notified(ctx context.Context) error {
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGTERM, os.Interrupt)
	select {
	case <-c:
		time.Sleep(time.Second) // the time of a graceful shutdown
		return errSignaled
	case <-ctx.Done():
		return ctx.Err()
	}
}

// interrupted handles another signal, and ends with its context.
func interrupted(ctx context.Context) error {
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	<-ctx.Done()
	return ctx.Err()
}

// signals stops processes that treat SIGTERM in different ways.
func signals(s *fixture) {
	program := func(run func(context.Context) error) sim.Program {
		return func(ctx context.Context, _ host.Host, _ *slog.Logger) error { return run(ctx) }
	}
	programs := map[string]struct {
		run  func(context.Context) error
		want error
	}{
		"notified": {notified, errSignaled},
		"context": {func(ctx context.Context) error {
			ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
			defer stop()
			<-ctx.Done()
			return errors.Join(errSignaled, context.Cause(ctx))
		}, errSignaled},
		"another signal": {interrupted, context.Canceled},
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
	other.Start(program(notified))
	for name, p := range programs {
		n := s.node(name)
		for range 2 { // handlers must not outlive their process
			n.Start(program(p.run))
			time.Sleep(time.Second)
			if err := n.Stop(10 * time.Second); !errors.Is(err, p.want) {
				s.errorf("%s: the process ended with %v, want %v", name, err, p.want)
			}
			n.Kill()
		}
		n.Start(program(func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}))
		if err := n.Stop(10 * time.Second); !errors.Is(err, context.Canceled) {
			s.errorf("%s: a process without handlers ended with %v, want %v", name, err, context.Canceled)
		}
	}
	if !other.Running() {
		s.errorf("a signal for one node ended another: %v", other.Err())
	}
	paused := s.node("paused")
	paused.Start(program(notified))
	time.Sleep(time.Second)
	resume := paused.Pause()
	s.After(5*time.Second, resume)
	if err := paused.Stop(10 * time.Second); !errors.Is(err, errSignaled) {
		s.errorf("a paused process ended with %v, want %v", err, errSignaled)
	}
}
