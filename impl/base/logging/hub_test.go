package logging_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"tribune/impl/base/logging"
)

func TestListen(t *testing.T) {
	var b bytes.Buffer
	h := logging.NewHub(logging.Handler(&b, logging.Trace), slog.LevelWarn)
	log := logging.Component(slog.New(h), "raft")
	log.Info("before")
	lines, stop := h.Listen(logging.JSON, slog.LevelDebug)
	log.Debug("one", "n", 1)
	log.Log(t.Context(), logging.Trace, "too low")
	log.Warn("two")
	stop()
	log.Debug("after")
	if got := b.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "[WARN]  agent.raft: two\n") {
		t.Errorf("the handler got %q, want only the warning", got)
	}
	var received []string
	for len(lines) > 0 {
		received = append(received, <-lines)
	}
	if len(received) != 2 || !strings.Contains(received[0], `"@message":"one","@module":"agent.raft"`) ||
		!strings.HasSuffix(received[1], "\n") {
		t.Errorf(`the listener got %q, want two lines of JSON, the first with "one" from agent.raft`, received)
	}
}

func TestSetLevel(t *testing.T) {
	var b bytes.Buffer
	h := logging.NewHub(logging.Handler(&b, logging.Trace), slog.LevelWarn)
	log := slog.New(h).WithGroup("g").With("a", 1)
	log.Info("one")
	h.SetLevel(slog.LevelInfo)
	log.Info("two")
	if got := b.String(); strings.Contains(got, "one") || !strings.Contains(got, "agent: two: g.a=1\n") {
		t.Errorf("log = %q, want only the line written after SetLevel", got)
	}
}

func TestSlowListenerDoesNotBlock(t *testing.T) {
	h := logging.NewHub(slog.DiscardHandler, slog.LevelWarn)
	lines, stop := h.Listen(logging.Handler, slog.LevelInfo)
	defer stop()
	for range 10000 {
		slog.New(h).Info("again")
	}
	if len(lines) == 0 || len(lines) > 1000 {
		t.Errorf("%d lines are queued, want 1 to 1000", len(lines))
	}
}
