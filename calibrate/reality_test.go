//go:build linux

package main

import (
	"io"
	"os/exec"
	"testing"
)

func TestKillReportsAnEarlierExit(t *testing.T) {
	for script, want := range map[string]string{
		"exec sleep 1000 >&-": "",
		"exit 0":              "s1 exited unexpectedly: exit status 0",
		"exit 2":              "s1 exited unexpectedly: exit status 2",
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
		stdout, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(stdout); err != nil { // until the script exits or closes its output
			t.Fatal(err)
		}
		r := realCluster{running: map[string]*exec.Cmd{"s1": cmd}}
		got := ""
		if err := r.Kill("s1"); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("Kill() after %q: error = %q, want %q", script, got, want)
		}
	}
}
