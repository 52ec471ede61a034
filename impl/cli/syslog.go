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

	"tribune/impl/base/system"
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
	conn        net.Conn // nil while syslog is not available
	isStream    bool
	pausedUntil time.Time
}

// connect connects to the first available socket, of either kind. If none is available, it returns the first error.
// s.mu must be held once s is in use.
func (s *sysLog) connect() error {
	var first error
	for _, socket := range s.sockets {
		for _, network := range []string{"unixgram", "unix"} {
			conn, err := system.Dial(context.Background(), network, socket)
			if err == nil {
				s.conn = conn
				s.isStream = network == "unix"
				return nil
			}
			first = cmp.Or(first, err)
		}
	}
	return first
}

// disconnect closes a connection that has failed. s.mu must be held.
func (s *sysLog) disconnect() {
	_ = s.conn.Close() // the earlier error is more useful
	s.conn = nil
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

// send sends a message to syslog, unless sending is paused. Without a connection, or after an error other than a timeout, it
// connects and tries once: the daemon may have started late, and a restarted one has a new socket.
func (s *sysLog) send(message string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.pausedUntil) {
		return errors.New("syslog is stalled")
	}
	if s.conn != nil {
		if err := s.sendOnce(message); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		s.disconnect()
	}
	if err := s.connect(); err != nil {
		return err
	}
	return s.sendOnce(message)
}

// sendOnce writes to the current connection, and starts a pause after a timeout. s.mu must be held.
func (s *sysLog) sendOnce(message string) error {
	if err := s.conn.SetWriteDeadline(time.Now().Add(syslogTimeout)); err != nil {
		return err
	}
	if s.isStream {
		message += "\n" // a stream has no other boundaries
	}
	n, err := io.WriteString(s.conn, message)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		s.pausedUntil = time.Now().Add(syslogPause)
		if n > 0 {
			s.disconnect() // the next message would continue the incomplete one
		}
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
