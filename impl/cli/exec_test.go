package cli_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/base/system"
	"tribune/impl/config"
	"tribune/impl/host"
)

// remoteExec configures an agent that allows remote execution.
func remoteExec(c *config.Config) { c.DisableRemoteExec = false }

func TestExec(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		script := ""
		a.commands = func(_ context.Context, c system.Command) (int, error) {
			if b, err := host.ReadFile(a.FS(), c.Args[len(c.Args)-1]); err == nil {
				script = string(b)
			}
			if _, err := fmt.Fprint(c.Stdout, c.Args[:len(c.Args)-1]); err != nil {
				return 0, err
			}
			time.Sleep(15 * time.Second)
			_, err := io.WriteString(c.Stderr, "one\ntwo\n")
			return 3, err
		}
		finished := "    m1: one\n    m1: two\n    m1: \n==> m1: finished with exit code 3\n" +
			"1 / 1 node(s) completed / acknowledged\n"
		for line, want := range map[string]string{
			"exec run me":                     "    m1: [/bin/sh -c]\n" + finished,
			"exec -shell=false run me":        "    m1: [run]\n" + finished,
			"exec -node ^m -prefix other run": "    m1: [/bin/sh -c]\n" + finished,
			"exec -":                          "    m1: [/bin/sh]\n" + finished,
		} {
			if status, out, stderr := a.run(line, 0); status != 2 || out != want || stderr != "" {
				a.Errorf("tribune %s: status %d, stdout %q, stderr %q; want 2, %q and no stderr",
					line, status, out, stderr, want)
			}
			if keys := a.keys(""); len(keys) > 0 || a.sessionCount() > 0 {
				a.Errorf("%s left the keys %q and %d sessions, want none", line, keys, a.sessionCount())
			}
		}
		if files, err := a.FS().ReadDir("/data"); err != nil || script != "the input" ||
			strings.Contains(fmt.Sprint(files), "rexec") {
			a.Errorf("tribune exec - ran the script %q and left the files %v, %v; want \"the input\" and no rexec file",
				script, files, err)
		}
	}, remoteExec)
}

func TestExecStatus(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		killed := make(chan struct{})
		a.commands = func(ctx context.Context, c system.Command) (int, error) {
			if c.Args[2] == "hang" {
				<-ctx.Done()
				close(killed)
				return 0, ctx.Err()
			}
			return 0, nil
		}
		for line, want := range map[string]string{
			"exec true":             "0 ==> m1: finished with exit code 0\n1 / 1 node(s) completed / acknowledged\n",
			"exec -node other true": "0 0 / 0 node(s) completed / acknowledged\n",
		} {
			status, out, stderr := a.run(line, 0)
			if got := fmt.Sprint(status, " ", out); got != want || stderr != "" {
				a.Errorf("%s: status and stdout = %q, stderr = %q; want %q and no stderr", line, got, stderr, want)
			}
		}
		status, out, _ := a.run("exec -verbose hang", time.Minute)
		if status != 1 || !strings.HasPrefix(out,
			"Uploaded remote execution spec\nFired remote execution event: ") ||
			!strings.Contains(out, "==> m1: acknowledged\n    m1: heartbeat received\n") {
			a.Errorf("interrupted exec = status %d, %q; want 1 and the upload, event, acknowledgement and heartbeat",
				status, out)
		}
		if keys := a.keys(""); len(keys) > 0 || a.sessionCount() > 0 {
			a.Errorf("interrupted exec left the keys %q and %d sessions, want none", keys, a.sessionCount())
		}
		select {
		case <-killed:
		case <-time.After(10 * time.Second):
			a.Error("the command of an interrupted exec still runs after 10s, want it killed")
		}
		if status, out, _ := a.run("exec -shell=false /none/true", 0); status != 2 ||
			!strings.Contains(out, "no such file") || !strings.Contains(out, "finished with exit code 255\n") {
			a.Errorf("exec of a missing program = status %d, %q; want 2, \"no such file\" and exit code 255",
				status, out)
		}
		if events, _, err := a.client().Event().List("", &capi.QueryOptions{}); err != nil || len(events) > 0 {
			a.Errorf("List() = %+v, %v; want no events, since those of exec are internal", events, err)
		}
	}, remoteExec)
}

func TestExecIsDisabledByDefault(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		a.commands = func(context.Context, system.Command) (int, error) {
			a.Error("the agent ran the command of tribune exec, want it ignored by default")
			return 0, nil
		}
		if status, out, stderr := a.run("exec true", 0); status != 0 ||
			out != "0 / 0 node(s) completed / acknowledged\n" || stderr != "" {
			a.Errorf("tribune exec true: status %d, stdout %q, stderr %q; want 0, no acknowledgement and no stderr",
				status, out, stderr)
		}
	})
}

func TestExecReportsLostSession(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		time.AfterFunc(5*time.Second, a.endSession)
		if status, _, stderr := a.run("exec -wait 10s true", 0); status != 1 ||
			!strings.Contains(stderr, "session ended early") {
			a.Errorf("exec whose session ends: status %d, stderr %q; want 1 and \"session ended early\"",
				status, stderr)
		}
	})
}

func TestExecErrors(t *testing.T) {
	checkAll(t, []cliCase{
		{line: "exec", status: 1, stderr: "Error! Must specify a command to execute\n"},
		{line: "exec -shell=false", status: 1, stderr: "Error! Must specify a command to execute\n"},
		{line: "exec -", status: 1, stderr: "Error! Must specify a command to execute\n"},
		{line: "exec -tag a true", status: 1, stderr: "Error! Cannot provide tag filter without service filter\n"},
		{line: "exec -node ( true", status: 1, stderr: "Error! Failed to compile node filter expression: "},
		{line: "exec -wait 0s true", status: 1,
			stderr: "Error! -prefix cannot be empty, -wait must be positive and -wait-repl cannot be negative\n"},
		{line: "exec true", responses: []string{"500 no leader"},
			requests: []string{`PUT /v1/session/create {"Behavior":"delete","Name":"Remote Exec","TTL":"15s"}` + "\n"},
			status:   1, stderr: "Error! Failed to create session: "},
	})
}
