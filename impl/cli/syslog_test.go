package cli

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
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
	l := &sysLog{console: &console, sockets: []string{"/none", socket}, facility: 16, tag: "consul"}
	if err := l.connect(); err != nil {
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
	l := &sysLog{console: io.Discard, sockets: []string{socket}}
	if err := l.connect(); err != nil {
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

func TestSyslogStartsLaterOnAStreamSocket(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "log")
	var console bytes.Buffer
	l := &sysLog{console: &console, sockets: []string{socket}}
	if err := l.connect(); err == nil {
		t.Fatal("connect() without a daemon succeeded, want an error")
	}
	if _, err := io.WriteString(l, "early"); err == nil || console.String() != "early" {
		t.Errorf("Write() without a daemon = %v with console output %q; want an error, and the line", err, console.String())
	}
	l.console = io.Discard
	daemon, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = daemon.Close() }()
	// wantLines writes lines, which must be the first on the daemon's next connection.
	wantLines := func(lines ...string) (conn net.Conn) {
		for _, line := range lines {
			if _, err := io.WriteString(l, line); err != nil {
				t.Fatalf("Write(%q) = %v, want nil", line, err)
			}
		}
		conn, err := daemon.Accept()
		if err != nil {
			t.Fatal(err)
		}
		received := bufio.NewReader(conn)
		for _, line := range lines {
			if got, err := received.ReadString('\n'); err != nil || !strings.HasSuffix(got, ": "+line+"\n") {
				t.Errorf("syslog received %q, %v; want the line %q", got, err, line)
			}
		}
		return conn
	}
	defer wantLines("one", "two").Close()

	tooLong := strings.Repeat("x", 4<<20) // for the socket's buffer
	if _, err := io.WriteString(l, tooLong); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("Write() to a stalled daemon = %v, want a timeout", err)
	}
	l.pausedUntil = time.Time{}
	defer wantLines("after an incomplete line").Close()
	l.disconnect()
}
