package harness

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"tribune/internal/text"
	"tribune/sim/trace"
)

// Structured loggers such as zap panic with a constant message, and log the error as a field. Only that line tells a
// deliberate panic for a full disk from a panic with the same message for a corrupted file.

// maxLastLines is the number of lines that are searched for the cause of a panic. Other goroutines and deferred functions
// may log more lines before the process ends.
const maxLastLines = 32

// observeLastLines keeps r.lastLines and r.result.LastExit up to date.
func (r *run) observeLastLines() {
	r.lastLines = map[string][]string{}
	r.world.Observe(slog.LevelInfo, func(e trace.Event) {
		switch {
		case e.Kind == trace.Life && strings.HasPrefix(e.Text, "start "):
			delete(r.lastLines, e.Node)
		case e.Kind == trace.Life && strings.HasPrefix(e.Text, "exit"):
			r.recordExit(e)
		case e.Kind == trace.Log:
			lines := append(r.lastLines[e.Node], e.Text)
			r.lastLines[e.Node] = lines[max(0, len(lines)-maxLastLines):]
		}
	})
}

// maxQuotedLines is the number of lines that are quoted from a process that has exited.
const maxQuotedLines = 5

// recordExit quotes the last lines of a process that has exited on its own after the faults. A program that cannot start often
// logs the reason and then its usage, or returns from main.
func (r *run) recordExit(e trace.Event) {
	if e.At < r.c.end() || r.down[e.Node] > 0 || !slices.Contains(r.system.processes(), e.Node) {
		return
	}
	lines := r.lastLines[e.Node]
	quote := text.Shorten(strings.Join(lines[max(0, len(lines)-maxQuotedLines):], " / "))
	switch failed := e.Text != "exit"; {
	case failed && len(lines) <= 1: // End.Text has that line
		r.result.LastExit = ""
	case failed:
		r.result.LastExit = fmt.Sprintf("the last lines of %s were: %s", e.Node, quote)
	case len(lines) == 0:
		r.result.LastExit = fmt.Sprintf("%s exited with status 0, without output", e.Node)
	default:
		r.result.LastExit = fmt.Sprintf("%s exited with status 0, after: %s", e.Node, quote)
	}
}

// loggedCause returns the last line in which a process has logged the message of its panic with further text after it. The
// result is "" if it has not panicked, or if there is no such line.
func (r *run) loggedCause(end End) string {
	if !end.Panicked || end.Said == "" {
		return ""
	}
	for _, line := range slices.Backward(r.lastLines[end.Node]) {
		if _, rest, _ := strings.Cut(line, end.Said); strings.TrimSpace(rest) != "" {
			return text.Shorten(line)
		}
	}
	return ""
}
