package cli_test

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/cli"
)

// fakeSystemd listens on socket. The returned function closes it and returns the messages received.
func fakeSystemd(t *testing.T, socket string) (received func() []string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(socket), 0o755); err != nil {
		t.Fatal(err)
	}
	c, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	var messages []string
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		b := make([]byte, 1000)
		for {
			n, _, err := c.ReadFrom(b)
			if err != nil {
				return
			}
			messages = append(messages, string(b[:n]))
		}
	}()
	return func() []string {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		<-ended
		return messages
	}
}

func TestNotifySystemd(t *testing.T) {
	t.Setenv("NOTIFY_SOCKET", "/run/notify")
	for _, c := range []struct{ args, want string }{
		{"-server -bootstrap", "READY=1|RELOADING=1 MONOTONIC_USEC=N|READY=1|STOPPING=1"},
		{"-retry-join 10.0.0.1", "READY=1|RELOADING=1 MONOTONIC_USEC=N|READY=1|STOPPING=1"},
		// While the join fails, systemd must consider the agent neither ready nor stuck.
		{"-retry-join 10.0.0.9", "RELOADING=1 MONOTONIC_USEC=N|EXTEND_TIMEOUT_USEC=90000000|STOPPING=1"},
	} {
		t.Run(c.args, func(t *testing.T) {
			onMachine(t, func(t *testing.T, _ *lab.Machine) {
				received := fakeSystemd(t, "/run/notify")
				_, out, stderr := runAgentWith(cli.Terminate, hangup(20*time.Second), append(strings.Fields(c.args),
					"-data-dir", "/data", "-bind", "10.0.0.1")...)
				got := strings.Join(received(), "|")
				got = regexp.MustCompile(`MONOTONIC_USEC=\d+`).ReplaceAllString(strings.ReplaceAll(got, "\n", " "),
					"MONOTONIC_USEC=N")
				if got = strings.Join(slices.Compact(strings.Split(got, "|")), "|"); got != c.want {
					t.Errorf("tribune agent %s: systemd received\n%s\nwant\n%s\n%s%s", c.args, got, c.want, out, stderr)
				}
			})
		})
	}
}
