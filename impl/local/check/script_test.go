package check_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/system"
)

func TestScriptExitStatus(t *testing.T) {
	inWorld(t, func(w *world) {
		d := api.CheckDefinition{ScriptArgs: []string{"/bin/disk", "-w", "80"}}
		for code, status := range map[int]string{0: api.HealthPassing, 1: api.HealthWarning, 2: api.HealthCritical,
			127: api.HealthCritical} {
			w.handleCommands(exitingCommand(code, "81 %\n"))
			w.wantResult(w.firstResult(d), status, "81 %\n")
		}
		d.ScriptArgs[0] = "/none/disk"
		w.wantResult(w.firstResult(d), api.HealthCritical, "fork/exec /none/disk: no such file or directory")
	})
}

func TestScriptCommandAndOutput(t *testing.T) {
	inWorld(t, func(w *world) {
		w.handleCommands(func(_ context.Context, c system.Command) (int, error) {
			if !slices.Equal(c.Args, []string{"/bin/disk", "-w", "80"}) {
				t.Errorf("command = %+v, want /bin/disk -w 80", c)
			}
			_, _ = io.WriteString(c.Stdout, "out ")
			_, _ = io.WriteString(c.Stderr, "err")
			return 0, nil
		})
		w.wantResult(w.firstResult(api.CheckDefinition{ScriptArgs: []string{"/bin/disk", "-w", "80"}}),
			api.HealthPassing, "out err")
	})
}

func TestScriptKeepsEndOfLongOutput(t *testing.T) {
	inWorld(t, func(w *world) {
		w.handleCommands(exitingCommand(1, strings.Repeat("x", 5000)+"the end"))
		d := api.CheckDefinition{ScriptArgs: []string{"x"}}
		w.wantResult(w.firstResult(d), api.HealthWarning,
			"Captured 4096 of 5007 bytes\n...\n"+strings.Repeat("x", 4089)+"the end")
		d.OutputMaxSize = 7
		w.wantResult(w.firstResult(d), api.HealthWarning, "Captured 7 of 5007 bytes\n...\nthe end")
	})
}

// hangingCommand returns a command that prints output and runs until it is killed.
func hangingCommand(output string) func(context.Context, system.Command) (int, error) {
	return func(ctx context.Context, c system.Command) (int, error) {
		_, _ = io.WriteString(c.Stdout, output)
		<-ctx.Done()
		return 0, fmt.Errorf("x: %w", ctx.Err())
	}
}

func TestScriptTimeout(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, c := range []struct {
			timeout time.Duration
			output  string
			want    string
		}{
			{0, "", "Timed out (30s) running check"},
			{1500 * time.Millisecond, "so far", "Timed out (1.5s) running check\n\nso far"},
		} {
			w.handleCommands(hangingCommand(c.output))
			k := w.start(api.CheckDefinition{ScriptArgs: []string{"x"}, Interval: time.Second, Timeout: c.timeout})
			first := <-w.results
			w.wantResult(first, api.HealthCritical, c.want)
			want := c.timeout
			if want == 0 {
				want = 30 * time.Second
			}
			if next := <-w.results; next.elapsed-first.elapsed != want+time.Second {
				t.Errorf("time between results = %v, want %v", next.elapsed-first.elapsed, want+time.Second)
			}
			w.stopPromptly(k)
		}
	})
}

func TestKilledScriptIsCritical(t *testing.T) {
	inWorld(t, func(w *world) {
		w.handleCommands(func(_ context.Context, c system.Command) (int, error) {
			_, _ = io.WriteString(c.Stderr, "earlier output")
			return 0, errors.New("signal: killed")
		})
		w.wantResult(w.firstResult(api.CheckDefinition{ScriptArgs: []string{"x"}}), api.HealthCritical,
			"signal: killed\n\nearlier output")
	})
}

func TestStopKillsScript(t *testing.T) {
	inWorld(t, func(w *world) {
		w.handleCommands(hangingCommand("busy"))
		k := w.start(api.CheckDefinition{ScriptArgs: []string{"x"}, Interval: time.Second, Timeout: time.Hour})
		time.Sleep(2 * time.Second)
		w.stopPromptly(k)
	})
}
