package main

import (
	"context"
	"os"
	"time"

	"tribune/impl/base/system"
	"tribune/impl/cli"
)

// releaseTime is how long a keeper without a front or a job may take to release its lock. Its agent may hang.
const releaseTime = 15 * time.Second

// inKeeper makes the command run in a second process, for which the death of the first is a stop. It returns only in that
// keeper, or if there can be none.
func inKeeper(env cli.Env) cli.Env {
	keeper := system.AsKeeper()
	if keeper == nil {
		if status, ok := system.RunKeeper(cli.LockGrace); ok {
			os.Exit(status)
		}
		return env
	}
	catchSIGPIPE() // the reader of the output may die with the first process
	abandoned, abandon := context.WithCancel(context.Background())
	go func() {
		keeper.WatchFront(abandon)
		time.Sleep(releaseTime)
		os.Exit(1)
	}()
	env.Program = keeper.Program
	env.RunJob = keeper.Run
	env.Stops = func(parent context.Context) (stopCtx, forceCtx context.Context, release func()) {
		stopCtx, forceCtx, release = stops(parent)
		stopCtx, stop := context.WithCancel(stopCtx)
		context.AfterFunc(abandoned, stop)
		return stopCtx, forceCtx, release
	}
	return env
}
