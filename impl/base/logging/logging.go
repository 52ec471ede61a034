// Package logging connects the agent's log/slog logger with Consul's log formats and with the
// loggers of libraries: hclog for watches, raft and its log store; package log for serf, memberlist
// and net/http.
//
//   - logging.go has loggers for libraries that write to the agent's logger.
//   - lines.go writes log lines in Consul's formats.
//   - hub.go forwards lines to several listeners, each with its own level.
//   - names.go adds the names of servers to lines that contain their IDs.
package logging

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"slices"

	"github.com/hashicorp/go-hclog"
)

// Trace is the level below slog.LevelDebug, Consul's TRACE.
const Trace = slog.LevelDebug - 4

// componentKey is the attribute that holds the name given to Component.
const componentKey = "part"

// Component returns a named logger for a component of the agent. Calls can be nested: joined by dots, the names
// form the module in Consul's formats, such as agent.server.raft.
func Component(l *slog.Logger, name string) *slog.Logger { return l.With(componentKey, name) }

// HCLog returns an hclog.Logger that writes to l.
func HCLog(l *slog.Logger) hclog.Logger {
	return newBridge(l, "", nil)
}

// bridge is an hclog.Logger that writes to a slog.Logger. It embeds the null logger for SetLevel and GetLevel,
// which have no meaning here.
type bridge struct {
	hclog.Logger
	root   *slog.Logger
	logger *slog.Logger // root, with the name and the arguments
	name   string
	args   []any
}

func newBridge(root *slog.Logger, name string, args []any) *bridge {
	logger := root
	if name != "" {
		logger = Component(logger, name)
	}
	return &bridge{hclog.NewNullLogger(), root, logger.With(args...), name, args}
}

func slogLevel(l hclog.Level) slog.Level {
	switch l {
	case hclog.Trace:
		return Trace
	case hclog.Debug:
		return slog.LevelDebug
	case hclog.Warn:
		return slog.LevelWarn
	case hclog.Error:
		return slog.LevelError
	default:
		return slog.LevelInfo
	}
}

func (b *bridge) Log(l hclog.Level, msg string, args ...any) {
	level := slogLevel(l)
	if !b.logger.Enabled(context.Background(), level) {
		return
	}
	args = slices.Clone(args)
	for i, a := range args {
		// Expand the result of hclog.Fmt, a format string followed by its arguments.
		if f, ok := a.(hclog.Format); ok && len(f) > 0 {
			args[i] = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
	}
	b.logger.Log(context.Background(), level, msg, args...)
}

func (b *bridge) Trace(msg string, args ...any) { b.Log(hclog.Trace, msg, args...) }
func (b *bridge) Debug(msg string, args ...any) { b.Log(hclog.Debug, msg, args...) }
func (b *bridge) Info(msg string, args ...any)  { b.Log(hclog.Info, msg, args...) }
func (b *bridge) Warn(msg string, args ...any)  { b.Log(hclog.Warn, msg, args...) }
func (b *bridge) Error(msg string, args ...any) { b.Log(hclog.Error, msg, args...) }

func (b *bridge) enabled(l slog.Level) bool { return b.logger.Enabled(context.Background(), l) }
func (b *bridge) IsTrace() bool             { return b.enabled(Trace) }
func (b *bridge) IsDebug() bool             { return b.enabled(slog.LevelDebug) }
func (b *bridge) IsInfo() bool              { return b.enabled(slog.LevelInfo) }
func (b *bridge) IsWarn() bool              { return b.enabled(slog.LevelWarn) }
func (b *bridge) IsError() bool             { return b.enabled(slog.LevelError) }

func (b *bridge) Name() string       { return b.name }
func (b *bridge) ImpliedArgs() []any { return b.args }

func (b *bridge) With(args ...any) hclog.Logger {
	return newBridge(b.root, b.name, slices.Concat(b.args, args))
}

func (b *bridge) Named(name string) hclog.Logger {
	if b.name != "" {
		name = b.name + "." + name
	}
	return b.ResetNamed(name)
}

func (b *bridge) ResetNamed(name string) hclog.Logger {
	return newBridge(b.root, name, b.args)
}

func (b *bridge) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger { return Std(b.logger) }

func (b *bridge) StandardWriter(*hclog.StandardLoggerOptions) io.Writer { return &lineWriter{b.logger} }

// Std returns a standard logger that writes to l. A line that begins with
// "[DEBUG]" or another level in brackets, as serf and memberlist write them, is
// logged at that level; a line without one is logged at info.
func Std(l *slog.Logger) *log.Logger { return log.New(&lineWriter{l}, "", 0) }

// lineWriter is an io.Writer that logs each write as one line.
type lineWriter struct{ logger *slog.Logger }

func (w *lineWriter) Write(p []byte) (int, error) {
	text := bytes.TrimRight(p, "\n")
	level := slog.LevelInfo
	if rest, ok := bytes.CutPrefix(text, []byte("[")); ok {
		if name, message, ok := bytes.Cut(rest, []byte("]")); ok {
			if parsed, known := parseLevel(string(name)); known {
				level = parsed
				text = bytes.TrimSpace(message)
			}
		}
	}
	// Skip the copy for disabled lines: most lines are debug lines.
	if ctx := context.Background(); w.logger.Enabled(ctx, level) {
		w.logger.Log(ctx, level, string(text))
	}
	return len(p), nil
}

func parseLevel(name string) (slog.Level, bool) {
	switch name {
	case "TRACE":
		return Trace, true
	case "DEBUG":
		return slog.LevelDebug, true
	case "INFO":
		return slog.LevelInfo, true
	case "WARN":
		return slog.LevelWarn, true
	case "ERR", "ERROR":
		return slog.LevelError, true
	default:
		return 0, false
	}
}
