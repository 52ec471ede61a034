package logging

import (
	"context"
	"io"
	"log/slog"
	"slices"

	"github.com/hashicorp/go-hclog"
)

// rootModule begins the module (hclog's logger name) of every line. Component appends to it.
const rootModule = "agent"

// Handler returns a handler that writes human-readable log lines, in the format of Consul's log:
//
//	2026-12-19T18:34:55.376Z [INFO]  agent.server.raft: entering leader state: term=2
func Handler(w io.Writer, minLevel slog.Level) slog.Handler {
	return newLineHandler(w, minLevel, false)
}

// JSON returns a handler that writes machine-readable log lines, with the keys of Consul's log_json.
func JSON(w io.Writer, minLevel slog.Level) slog.Handler { return newLineHandler(w, minLevel, true) }

// lineHandler is a slog.Handler over hclog, which has Consul's formats.
type lineHandler struct {
	logger   hclog.Logger
	minLevel slog.Level
	attrs    []any  // keys and values of WithAttrs
	group    string // prefix of later keys, from WithGroup
}

func newLineHandler(w io.Writer, minLevel slog.Level, asJSON bool) *lineHandler {
	return &lineHandler{minLevel: minLevel, logger: hclog.New(&hclog.LoggerOptions{
		Name: rootModule, Level: hclog.Trace, Output: w, JSONFormat: asJSON,
	})}
}

// Enabled implements slog.Handler.
func (h *lineHandler) Enabled(_ context.Context, l slog.Level) bool { return l >= h.minLevel }

// Handle implements slog.Handler.
func (h *lineHandler) Handle(_ context.Context, r slog.Record) error {
	args := slices.Clip(h.attrs)
	r.Attrs(func(a slog.Attr) bool {
		args = appendAttr(args, h.group, a)
		return true
	})
	h.logger.Log(hclogLevel(r.Level), r.Message, args...)
	return nil
}

// WithAttrs implements slog.Handler.
func (h *lineHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	derived := *h
	derived.attrs = slices.Clip(h.attrs)
	for _, a := range attrs {
		if a.Key == componentKey && h.group == "" {
			derived.logger = derived.logger.Named(a.Value.String())
		} else {
			derived.attrs = appendAttr(derived.attrs, h.group, a)
		}
	}
	return &derived
}

// WithGroup implements slog.Handler.
func (h *lineHandler) WithGroup(name string) slog.Handler {
	derived := *h
	derived.group += name + "."
	return &derived
}

// appendAttr appends an attribute as key and value in hclog's form, and the attributes of a group
// one by one.
func appendAttr(args []any, prefix string, a slog.Attr) []any {
	v := a.Value.Resolve()
	if v.Kind() != slog.KindGroup {
		return append(args, prefix+a.Key, v.Any())
	}
	if a.Key != "" {
		prefix += a.Key + "."
	}
	for _, member := range v.Group() {
		args = appendAttr(args, prefix, member)
	}
	return args
}

func hclogLevel(l slog.Level) hclog.Level {
	switch {
	case l < slog.LevelDebug:
		return hclog.Trace
	case l < slog.LevelInfo:
		return hclog.Debug
	case l < slog.LevelWarn:
		return hclog.Info
	case l < slog.LevelError:
		return hclog.Warn
	default:
		return hclog.Error
	}
}
