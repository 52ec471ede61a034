package logging

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"sync"
)

// Hub is a slog.Handler that forwards records to the next handler, subject to a minimum level that can be
// changed, and to listeners, each with its own level.
type Hub struct {
	*hub
	next        slog.Handler
	derivations []func(slog.Handler) slog.Handler // WithAttrs and WithGroup calls, replayed for each listener
}

// hub is the state that a Hub shares with the handlers derived from it.
type hub struct {
	level slog.LevelVar

	mu        sync.RWMutex
	listeners []*listener
}

type listener struct {
	slog.Handler
	lines chan string
}

// NewHub returns a hub that forwards records at or above minLevel to next.
func NewHub(next slog.Handler, minLevel slog.Level) *Hub {
	h := &Hub{hub: &hub{}, next: next}
	h.SetLevel(minLevel)
	return h
}

// SetLevel sets the minimum level of the records forwarded to the next handler.
func (h *Hub) SetLevel(minLevel slog.Level) { h.level.Set(minLevel) }

// maxUnread is the number of lines buffered for each listener. Further lines are dropped, since logging
// must never block on a listener.
const maxUnread = 512

// Listen delivers new records at or above minLevel, formatted as lines by the handler that format returns, until
// stop is called. Lines are dropped while the channel is full.
func (h *Hub) Listen(format func(io.Writer, slog.Level) slog.Handler,
	minLevel slog.Level) (lines <-chan string, stop func()) {
	l := &listener{lines: make(chan string, maxUnread)}
	l.Handler = format(l, minLevel)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.listeners = append(slices.Clone(h.listeners), l)
	return l.lines, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.listeners = slices.DeleteFunc(slices.Clone(h.listeners), func(o *listener) bool { return o == l })
	}
}

// Write sends a formatted line to the listener, or drops it if the channel is full.
func (l *listener) Write(line []byte) (int, error) {
	select {
	case l.lines <- string(line):
	default:
	}
	return len(line), nil
}

func (h *hub) currentListeners() []*listener {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.listeners
}

// Enabled implements slog.Handler.
func (h *Hub) Enabled(ctx context.Context, l slog.Level) bool {
	if l >= h.level.Level() && h.next.Enabled(ctx, l) {
		return true
	}
	return slices.ContainsFunc(h.currentListeners(), func(o *listener) bool { return o.Enabled(ctx, l) })
}

// Handle implements slog.Handler.
func (h *Hub) Handle(ctx context.Context, r slog.Record) error {
	for _, o := range h.currentListeners() {
		if !o.Enabled(ctx, r.Level) {
			continue
		}
		handler := o.Handler
		for _, derive := range h.derivations {
			handler = derive(handler)
		}
		_ = handler.Handle(ctx, r.Clone()) // listener.Write never fails
	}
	if r.Level < h.level.Level() || !h.next.Enabled(ctx, r.Level) {
		return nil
	}
	return h.next.Handle(ctx, r)
}

func (h *Hub) derive(f func(slog.Handler) slog.Handler) slog.Handler {
	return &Hub{h.hub, f(h.next), append(slices.Clone(h.derivations), f)}
}

// WithAttrs implements slog.Handler.
func (h *Hub) WithAttrs(attrs []slog.Attr) slog.Handler {
	return h.derive(func(next slog.Handler) slog.Handler { return next.WithAttrs(attrs) })
}

// WithGroup implements slog.Handler.
func (h *Hub) WithGroup(name string) slog.Handler {
	return h.derive(func(next slog.Handler) slog.Handler { return next.WithGroup(name) })
}
