package cli

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"
	"time"
)

func TestLinesReachSyslog(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "log")
	daemon, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = daemon.Close() }()
	var console bytes.Buffer
	l, err := openSyslog([]string{"/none", socket}, 16, "consul", &console)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.conn.Close() }()
	for _, c := range []struct{ line, want string }{
		{"2026-12-19T18:34:55.376Z [WARN]  agent: a member failed: member=s2\n",
			`^<132>\w{3} [ \d]\d \d\d:\d\d:\d\d consul\[\d+\]: agent: a member failed: member=s2$`},
		{`{"@level":"error"}` + "\n", `^<131>.* consul\[\d+\]: \{"@level":"error"\}$`},
		{`{"@message":"[WARN]"}` + "\n", `^<134>.* consul\[\d+\]: \{"@message":"\[WARN\]"\}$`},
	} {
		console.Reset()
		if n, err := l.Write([]byte(c.line)); n != len(c.line) || err != nil || console.String() != c.line {
			t.Errorf("Write() = %d, %v with console output %q; want all of %q", n, err, console.String(), c.line)
		}
		b := make([]byte, 1000)
		if err := daemon.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		n, _, err := daemon.ReadFrom(b)
		if err != nil || !regexp.MustCompile(c.want).Match(b[:n]) {
			t.Errorf("syslog received %q, %v; want a match for %s", b[:n], err, c.want)
		}
	}
}

func TestSyslogDaemonRestartsAndStalls(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "log")
	daemon, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	l, err := openSyslog([]string{socket}, 16, "consul", io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.conn.Close() }()
	if err := errors.Join(daemon.Close(), os.Remove(socket)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(l, "lost"); err == nil {
		t.Error("Write() without a daemon succeeded, want an error")
	}
	if daemon, err = net.ListenPacket("unixgram", socket); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = daemon.Close() }()
	if _, err := io.WriteString(l, "back"); err != nil {
		t.Fatalf("Write() after a restart of the daemon = %v, want nil", err)
	}
	b := make([]byte, 1000)
	if n, _, err := daemon.ReadFrom(b); err != nil || !bytes.HasSuffix(b[:n], []byte(": back")) {
		t.Fatalf("syslog received %q, %v; want the line \"back\"", b[:n], err)
	}
	if runtime.GOOS != "linux" {
		return // other kernels report a full queue at once
	}
	for err == nil {
		_, err = io.WriteString(l, "unread")
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) || l.pausedUntil.IsZero() {
		t.Errorf("Write() to a stalled daemon = %v, paused until %v; want a timeout and a pause", err, l.pausedUntil)
	}
}
