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
	"time"

	"tribune/impl/system"
)

// sysLog writes each log line to the console and then to syslog (RFC 3164).
type sysLog struct {
	console  io.Writer
	conn     net.Conn
	facility int
	tag      string // name of the program
}

// openSyslog connects to the first available syslog socket. If none is available, it returns the
// error for the first, which is the usual path.
func openSyslog(sockets []string, facility int, tag string, console io.Writer) (*sysLog, error) {
	var first error
	for _, socket := range sockets {
		conn, err := system.Dial(context.Background(), "unixgram", socket)
		if err == nil {
			return &sysLog{console, conn, facility, tag}, nil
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
	_, syslogErr := fmt.Fprintf(s.conn, "<%d>%s %s[%d]: %s", s.facility*8+severity, now, s.tag, os.Getpid(), text)
	return n, errors.Join(err, syslogErr)
}

// severityOf returns the syslog severity of a log line, and the line without its time and level. JSON
// lines are returned unchanged.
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
