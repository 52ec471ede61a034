//go:build unix

package main_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/consul/api"

	"tribune/internal/testenv"
)

func TestLongAgentSurvivesClosedStdout(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	ports := freePorts(t, 3)
	pr, pw, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	agent := exec.Command(build(t), "agent", "-server", "-bootstrap-expect", "1", "-data-dir",
		filepath.Join(dir, "data"), "-bind", "127.0.0.1",
		"-http-port", fmt.Sprint(ports[0]), "-server-port", fmt.Sprint(ports[1]), "-serf-lan-port",
		fmt.Sprint(ports[2]), "-dns-port=-1",
		"-log-file", filepath.Join(dir, "agent.log"))
	agent.Stdout, agent.Stderr = pw, pw
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	_ = pw.Close()
	for lines := bufio.NewScanner(pr); lines.Scan() && !strings.Contains(lines.Text(), "Log data"); {
	}
	_ = pr.Close()
	c := api.DefaultNonPooledConfig()
	c.Address = fmt.Sprintf("127.0.0.1:%d", ports[0])
	client, err := api.NewClient(c)
	if err != nil {
		t.Fatal(err)
	}
	for reloads := 1; reloads <= 2; reloads++ { // by the second reload, a write to the closed pipe has failed
		if err := agent.Process.Signal(syscall.SIGHUP); err != nil {
			t.Error(err)
		}
		eventually(t, "the log file", func() error {
			text, err := os.ReadFile(filepath.Join(dir, "agent.log"))
			if n := strings.Count(string(text), "the configuration was reloaded"); err == nil && n < reloads {
				return fmt.Errorf("%d of %d reloads are logged", n, reloads)
			}
			return err
		})
	}
	if _, err := client.Agent().Self(); err != nil {
		t.Error(err)
	}
	if err := agent.Process.Signal(syscall.SIGTERM); err != nil {
		t.Error(err)
	}
	_ = agent.Wait() // the status is checked below
	if status := agent.ProcessState.ExitCode(); status != 1 {
		t.Errorf("exit status of the agent after SIGTERM = %d, want 1", status)
	}
}

func TestLongVersionCommandExitsOnSIGPIPE(t *testing.T) {
	testenv.Long(t)
	pr, pw, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	_ = pr.Close()
	version := exec.Command(build(t), "version")
	version.Stdout = pw
	err = version.Run()
	if status, _ := version.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGPIPE {
		t.Errorf("tribune version ended with %v, want SIGPIPE", err)
	}
	_ = pw.Close()
}
