package logging_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"tribune/impl/base/logging"
)

// newLogger returns a logger, and a function that returns its lines since the last call, without the
// times.
func newLogger(minLevel slog.Level) (*slog.Logger, func() string) {
	var b bytes.Buffer
	return slog.New(logging.Handler(&b, minLevel)), func() string {
		var lines []string
		for line := range strings.Lines(b.String()) {
			timestamp, rest, _ := strings.Cut(line, " ")
			if _, err := time.Parse("2006-01-02T15:04:05.000Z0700", timestamp); err != nil {
				rest = line
			}
			lines = append(lines, rest)
		}
		b.Reset()
		return strings.TrimSuffix(strings.Join(lines, ""), "\n")
	}
}

func wantLogged(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("logged\n%s\nwant\n%s", got, want)
	}
}

func TestHandler(t *testing.T) {
	log, lines := newLogger(logging.Trace)
	log.Log(context.Background(), logging.Trace, "details", "n", 1)
	log.Debug("fine")
	log.Info("two words", "text", "with a space", "quote", `"`)
	log.Warn("failure", "error", errors.New("it broke"))
	log.Error("wrong")
	// An ordinary attribute with the name or type of a level is unchanged.
	log.Info("levels", "of", logging.Trace, slog.Group("g", "level", "high"))
	wantLogged(t, lines(), `[TRACE] agent: details: n=1
[DEBUG] agent: fine
[INFO]  agent: two words: text="with a space" quote="\""
[WARN]  agent: failure: error="it broke"
[ERROR] agent: wrong
[INFO]  agent: levels: of=DEBUG-4 g.level=high`)
}

func TestJSON(t *testing.T) {
	var b bytes.Buffer
	log := slog.New(logging.JSON(&b, logging.Trace))
	logging.HCLog(logging.Component(log, "server")).Named("raft").Warn("failure", "error", errors.New("it broke"))
	log.Log(context.Background(), logging.Trace, "details", "n", 1)
	d := json.NewDecoder(&b)
	for _, want := range []map[string]any{
		{"@level": "warn", "@message": "failure", "@module": "agent.server.raft", "error": "it broke"},
		{"@level": "trace", "@message": "details", "@module": "agent", "n": 1.0},
	} {
		var got map[string]any
		if err := d.Decode(&got); err != nil {
			t.Fatal(err)
		}
		if _, err := time.Parse(time.RFC3339, fmt.Sprint(got["@timestamp"])); err != nil {
			t.Error(err)
		}
		delete(got, "@timestamp")
		if !maps.Equal(got, want) {
			t.Errorf("logged %v, want %v", got, want)
		}
	}
}

func TestMinimumLevel(t *testing.T) {
	levels := []slog.Level{logging.Trace, slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, slog.LevelError}
	for i, minLevel := range levels {
		log, lines := newLogger(minLevel)
		h := logging.HCLog(log)
		for _, f := range []func(string, ...any){h.Trace, h.Debug, h.Info, h.Warn, h.Error} {
			f("x")
		}
		if got := strings.Count(lines(), " agent: x"); got != len(levels)-i {
			t.Errorf("HCLog at level %v logged %d lines, want %d", minLevel, got, len(levels)-i)
		}
		for j, enabled := range []bool{h.IsTrace(), h.IsDebug(), h.IsInfo(), h.IsWarn(), h.IsError()} {
			if enabled != (j >= i) {
				t.Errorf("at level %v, %v enabled = %t, want %t", minLevel, levels[j], enabled, j >= i)
			}
		}
		std := logging.Std(log)
		for _, name := range []string{"TRACE", "DEBUG", "INFO", "WARN", "ERR"} {
			std.Printf("[%s] serf: x", name)
		}
		if got := strings.Count(lines(), " agent: serf: x"); got != len(levels)-i {
			t.Errorf("Std at level %v logged %d lines, want %d", minLevel, got, len(levels)-i)
		}
	}
}

func TestHCLog(t *testing.T) {
	log, lines := newLogger(logging.Trace)
	h := logging.HCLog(log)
	h.Trace("a", "n", 1)
	h.Debug("b")
	h.Info("c", "peers", []string{"x", "y"})
	h.Warn("d", "error", errors.New("it broke"))
	h.Error("e", "entry", hclog.Fmt("%d of %d", 3, 7))
	h.Log(hclog.Warn, "f")
	h.Log(hclog.NoLevel, "g")
	h.Info("h", "unpaired")
	wantLogged(t, lines(), `[TRACE] agent: a: n=1
[DEBUG] agent: b
[INFO]  agent: c: peers=["x", "y"]
[WARN]  agent: d: error="it broke"
[ERROR] agent: e: entry="3 of 7"
[WARN]  agent: f
[INFO]  agent: g
[INFO]  agent: h: !BADKEY=unpaired`)
}

func TestHCLogNamedAndWith(t *testing.T) {
	log, lines := newLogger(slog.LevelInfo)
	root := logging.HCLog(log)
	raft := root.Named("raft").With("id", 7)
	raft.Info("a")
	raft.Named("snapshot").With("n", 1).Info("b")
	raft.ResetNamed("wal").Info("c")
	root.Info("d")
	wantLogged(t, lines(), `[INFO]  agent.raft: a: id=7
[INFO]  agent.raft.snapshot: b: id=7 n=1
[INFO]  agent.wal: c: id=7
[INFO]  agent: d`)

	if got := raft.Named("snapshot").Name(); got != "raft.snapshot" {
		t.Errorf("Name() = %s, want raft.snapshot", got)
	}
	one, other := raft.With("x", 1), raft.With("x", 2)
	for l, want := range map[hclog.Logger]string{root: "[]", raft: "[id 7]", one: "[id 7 x 1]", other: "[id 7 x 2]"} {
		if got := fmt.Sprint(l.ImpliedArgs()); got != want {
			t.Errorf("ImpliedArgs() = %s, want %s", got, want)
		}
	}
}

func TestStd(t *testing.T) {
	log, lines := newLogger(logging.Trace)
	for _, std := range []interface{ Print(...any) }{
		logging.Std(log), logging.HCLog(log).StandardLogger(nil), printer{logging.HCLog(log).StandardWriter(nil)},
	} {
		for _, line := range []string{
			"[TRACE] t", "[DEBUG] memberlist: Stream connection from=10.0.0.1:1\n", "[INFO] serf: EventMemberJoin: s1",
			"[WARN] w", "[ERR] e", "[ERROR] e2",
			"http: a plain line", "[::1]:8500: an address", "[unclosed",
		} {
			std.Print(line)
		}
		wantLogged(t, lines(), `[TRACE] agent: t
[DEBUG] agent: memberlist: Stream connection from=10.0.0.1:1
[INFO]  agent: serf: EventMemberJoin: s1
[WARN]  agent: w
[ERROR] agent: e
[ERROR] agent: e2
[INFO]  agent: http: a plain line
[INFO]  agent: [::1]:8500: an address
[INFO]  agent: [unclosed`)
	}
}

type printer struct{ io.Writer }

func (p printer) Print(v ...any) { _, _ = fmt.Fprint(p, v...) }

func TestLoggerDoesNotChangeArguments(t *testing.T) {
	log, _ := newLogger(slog.LevelInfo)
	args := []any{"entry", hclog.Fmt("%d", 3)}
	logging.HCLog(log).Info("x", args...)
	if _, ok := args[1].(hclog.Format); !ok {
		t.Errorf("the caller's argument = %v after Info, want it unchanged", args[1])
	}
}
