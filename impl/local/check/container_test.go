package check_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/definition"
	"tribune/impl/base/system"
)

func TestContainerCheck(t *testing.T) {
	type command = func(context.Context, system.Command) (int, error)
	const timeout = 3 * time.Second
	slow := func(run command) command { // two of these exceed the timeout
		return func(ctx context.Context, c system.Command) (int, error) {
			select {
			case <-time.After(2 * time.Second):
				return run(ctx, c)
			case <-ctx.Done():
				return 0, ctx.Err()
			}
		}
	}
	inWeb := definition.InContainer("web", []string{"/healthy"})
	exited := exitingCommand(0, "exited\n")
	for _, c := range []struct {
		name    string
		args    []string
		status  int // of docker exec
		inspect command
		want    string
	}{
		{"passing", inWeb, 0, exited, api.HealthPassing},
		{"warning", inWeb, 1, exitingCommand(0, "running\n"), api.HealthWarning},
		{"stopped", inWeb, 1, exited, api.HealthCritical},
		{"paused", inWeb, 1, exitingCommand(0, "paused\n"), api.HealthCritical},
		{"removed, or no daemon", inWeb, 1, exitingCommand(1, ""), api.HealthCritical},
		{"inspect hangs", inWeb, 1, hangingCommand(""), api.HealthWarning},
		{"script of the user", []string{"docker", "exec", "web", "/healthy"}, 1, exited, api.HealthWarning},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.handleCommands(func(ctx context.Context, run system.Command) (int, error) {
					if slices.Equal(run.Args, []string{"docker", "exec", "web", "/healthy"}) {
						return slow(exitingCommand(c.status, "output"))(ctx, run)
					}
					if !slices.Contains(run.Args, "inspect") || run.Args[len(run.Args)-1] != "web" {
						t.Errorf("command = %q, want docker exec web /healthy, or an inspect of web", run.Args)
					}
					return slow(c.inspect)(ctx, run)
				})
				w.wantResult(w.firstResult(api.CheckDefinition{ScriptArgs: c.args, Timeout: timeout}), c.want, "output")
			})
		})
	}
}
