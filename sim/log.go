package sim

import (
	"context"
	"log/slog"
	"strings"

	"tribune/sim/trace"
)

// handler records the log lines of a node in the trace; lines below Options.LogLevel go only to observers. It
// stamps them with the world's time, not with the node's clock.
type handler struct {
	node  *Node
	attrs string // formatted attributes from WithAttrs
	group string
}

func (h *handler) Enabled(_ context.Context, l slog.Level) bool {
	return l >= h.node.world.minLogLevel()
}

func (h *handler) Handle(_ context.Context, r slog.Record) error {
	var b strings.Builder
	b.WriteString(r.Level.String() + " " + r.Message + h.attrs)
	r.Attrs(func(a slog.Attr) bool {
		b.WriteString(h.attr(a))
		return true
	})
	w := h.node.world
	at := w.Now()
	w.recordLog(r.Level, trace.Event{At: at, Node: h.node.name, Kind: trace.Log, Text: b.String()})
	if w.options.Log != nil && r.Level >= w.options.LogLevel {
		w.OutOfBand(func() { w.options.Log(at, h.node.name, b.String()) }) // or its output would go to the node's kernel
	}
	return nil
}

func (h *handler) attr(a slog.Attr) string {
	return " " + h.group + a.Key + "=" + strings.ReplaceAll(a.Value.Resolve().String(), "\n", "\\n")
}

func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	c := *h
	for _, a := range attrs {
		c.attrs += h.attr(a)
	}
	return &c
}

func (h *handler) WithGroup(name string) slog.Handler {
	c := *h
	c.group += name + "."
	return &c
}
