package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"tribune/impl/system"
)

// A stalled daemon must not block the agent: if it does not accept a line within syslogTimeout,
// sending is suspended for syslogPause.
const (
	syslogTimeout = 250 * time.Millisecond
	syslogPause   = 5 * time.Second
)

// sysLog writes each log line to the console and then to syslog (RFC 3164).
type sysLog struct {
	console  io.Writer // may also write to the log file
	sockets  []string
	facility int
	tag      string // name of the program

	mu          sync.Mutex
	conn        net.Conn
	pausedUntil time.Time
}

// openSyslog connects to syslog at one of sockets.
func openSyslog(sockets []string, facility int, tag string, console io.Writer) (*sysLog, error) {
	conn, err := dialSyslog(sockets)
	if err != nil {
		return nil, err
	}
	return &sysLog{console: console, sockets: sockets, facility: facility, tag: tag, conn: conn}, nil
}

// dialSyslog connects to the first available socket. If none is available, it returns the
// first error.
func dialSyslog(sockets []string) (net.Conn, error) {
	var first error
	for _, socket := range sockets {
		conn, err := system.Dial(context.Background(), "unixgram", socket)
		if err == nil {
			return conn, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// syslogSockets returns the usual paths of the socket on Linux, BSD and macOS.
func syslogSockets() []string { return []string{"/dev/log", "/var/run/log", "/var/run/syslog"} }

// Write implements io.Writer. The console receives everything, even if syslog does not.
func (s *sysLog) Write(line []byte) (int, error) {
	n, err := s.console.Write(line)
	severity, text := severityOf(strings.TrimSpace(string(line)))
	now := time.Now().Format(time.Stamp)
	message := fmt.Sprintf("<%d>%s %s[%d]: %s", s.facility*8+severity, now, s.tag, os.Getpid(), text)
	return n, errors.Join(err, s.send(message))
}

// send sends a message to syslog, unless sending is paused. After an error other than a timeout it reconnects and
// retries once, since a restarted daemon has a new socket.
func (s *sysLog) send(message string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.pausedUntil) {
		return errors.New("syslog is stalled")
	}
	if err := s.sendOnce(message); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	conn, err := dialSyslog(s.sockets)
	if err != nil {
		return err
	}
	_ = s.conn.Close() // it has already failed
	s.conn = conn
	return s.sendOnce(message)
}

// sendOnce writes to the current connection, and starts a pause after a timeout. s.mu must be held.
func (s *sysLog) sendOnce(message string) error {
	if err := s.conn.SetWriteDeadline(time.Now().Add(syslogTimeout)); err != nil {
		return err
	}
	_, err := io.WriteString(s.conn, message)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		s.pausedUntil = time.Now().Add(syslogPause)
	}
	return err
}

// severityOf returns the syslog severity of a log line, and the line without its time and level. JSON
// lines, and lines without a known level, are returned unchanged.
func severityOf(line string) (severity int, text string) {
	const info = 6 // the default severity
	severities := map[string]int{"TRACE": 7, "DEBUG": 7, "INFO": info, "WARN": 4, "ERROR": 3}
	var entry struct {
		Level string `json:"@level"`
	}
	if json.Unmarshal([]byte(line), &entry) == nil {
		return cmp.Or(severities[strings.ToUpper(entry.Level)], info), line
	}
	_, rest, ok := strings.Cut(line, "[")
	level, text, closed := strings.Cut(rest, "]")
	severity, known := severities[level]
	if !ok || !closed || !known {
		return info, line
	}
	return severity, strings.TrimSpace(text)
}
