package main_test

import (
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/internal/testenv"
)

// nextMessage returns the next datagram that the agent sends to the fake systemd socket.
func nextMessage(t *testing.T, systemd *net.UnixConn) string {
	t.Helper()
	if err := systemd.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 1000)
	n, err := systemd.Read(b)
	if err != nil {
		t.Fatal(err)
	}
	return string(b[:n])
}

func TestLongSystemdNotificationsAndExitStatus(t *testing.T) {
	testenv.Long(t)
	binary := build(t)
	for _, c := range []struct {
		socket           string
		leaveOnTerminate bool
		status           int
	}{
		{filepath.Join(t.TempDir(), "notify"), false, 1},
		{fmt.Sprintf("@tribune-test-%d", time.Now().UnixNano()), true, 0},
	} {
		systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: c.socket, Net: "unixgram"})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = systemd.Close() }()
		ports := freePorts(t, 3)
		agent := exec.Command(binary, "agent", "-server", "-bootstrap-expect", "1", "-data-dir", t.TempDir(),
			"-bind", "127.0.0.1",
			"-http-port", fmt.Sprint(ports[0]), "-server-port", fmt.Sprint(ports[1]), "-serf-lan-port",
			fmt.Sprint(ports[2]), "-dns-port=-1",
			"-hcl", fmt.Sprintf("leave_on_terminate = %t", c.leaveOnTerminate))
		var log lab.Output
		agent.Env = append(agent.Environ(), "NOTIFY_SOCKET="+c.socket)
		agent.Stdout = &log
		agent.Stderr = &log
		if err := agent.Start(); err != nil {
			t.Fatal(err)
		}
		if got := nextMessage(t, systemd); got != "READY=1" {
			t.Errorf("message after the start = %q, want READY=1", got)
		}
		if err := agent.Process.Signal(syscall.SIGHUP); err != nil {
			t.Error(err)
		}
		if got := nextMessage(t, systemd); !regexp.MustCompile(`^RELOADING=1\nMONOTONIC_USEC=[1-9]\d+$`).MatchString(got) {
			t.Errorf("message after SIGHUP = %q, want RELOADING=1 and MONOTONIC_USEC", got)
		}
		if got := nextMessage(t, systemd); got != "READY=1" {
			t.Errorf("message after the reload = %q, want READY=1", got)
		}
		if err := agent.Process.Signal(syscall.SIGTERM); err != nil {
			t.Error(err)
		}
		if got := nextMessage(t, systemd); got != "STOPPING=1" {
			t.Errorf("message after SIGTERM = %q, want STOPPING=1", got)
		}
		_ = agent.Wait() // the status is checked below
		if got := agent.ProcessState.ExitCode(); got != c.status {
			t.Errorf("leave_on_terminate = %t: exit status after SIGTERM = %d, want %d\n%s",
				c.leaveOnTerminate, got, c.status, log.String())
		}
		if !strings.Contains(log.String(), "[INFO]  agent: Consul agent running!\n") {
			t.Errorf("log =\n%s\nwant the line \"Consul agent running!\"", log.String())
		}
	}
}
