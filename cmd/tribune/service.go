package main

import (
	"context"

	"tribune/impl/cli"
)

// A request is a control request from a service manager that does not use signals, such as the
// Windows Service Control Manager.
type request int

const (
	requestNone request = iota
	requestStop
	requestReload
)

// serve runs a command line as a service, and returns the exit status: 0 after a request to stop.
// The manager's requests come from a channel and are converted by translate. serve calls onStop at
// the first request to stop. A stop makes the agent leave its cluster if SIGINT would
// (skip_leave_on_interrupt), as in Consul.
func serve[R any](env cli.Env, args []string, requests <-chan R, translate func(R) request,
	onStop func()) int {
	stopCtx, stop := context.WithCancel(context.Background())
	defer stop()
	reloads := make(chan struct{}, 1)
	env.Hangups = func() <-chan struct{} { return reloads }
	env.Signals = func(context.Context) (context.Context, func() cli.Signal) {
		return stopCtx, func() cli.Signal {
			if stopCtx.Err() == nil {
				return cli.None
			}
			return cli.Interrupt
		}
	}
	env.Stops = func(ctx context.Context) (context.Context, context.Context, func()) {
		return stopCtx, ctx, func() {} // the manager sends no second request to stop
	}
	done := make(chan int, 1)
	go func() { done <- cli.Run(env, args) }()
	for {
		select {
		case status := <-done:
			if stopCtx.Err() != nil {
				return 0
			}
			return status
		case r := <-requests:
			switch translate(r) {
			case requestStop:
				if stopCtx.Err() == nil {
					onStop()
					stop()
				}
			case requestReload:
				select {
				case reloads <- struct{}{}:
				default: // the pending reload reads the newest files
				}
			}
		}
	}
}
