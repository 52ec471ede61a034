package debugger

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"golang.org/x/term"
)

func TestScriptContinuesAfterAnError(t *testing.T) {
	s := New(fakeRun(), Program{}, io.Discard)
	if err := s.Serve(t.Context(), "", strings.NewReader("frob\n\n goto 1s \n")); !errors.Is(err, ErrCommand) ||
		!strings.Contains(err.Error(), "frob") {
		t.Errorf("Serve() = %v, want ErrCommand naming frob", err)
	}
	if s.Prompt() != "(1s #2) " {
		t.Errorf("Prompt() = %q, want \"(1s #2) \"", s.Prompt())
	}
	if err := s.Serve(t.Context(), "back;quit;frob", nil); err != nil {
		t.Errorf("Serve(back;quit;frob) = %v, want nil", err)
	}
}

func TestInterruptedScript(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	r, w := io.Pipe()
	defer func() { _ = w.Close() }()
	interrupt()
	if err := New(fakeRun(), Program{}, io.Discard).Serve(ctx, "", r); !errors.Is(err, context.Canceled) {
		t.Errorf("Serve() = %v, want context.Canceled", err)
	}
}

func TestSemicolonsInCommands(t *testing.T) {
	const commands, want = `where;until text~"a;\"b"; quit`, "where\n" + `until text~"a;\"b"` + "\n quit"
	if got := splitCommands(commands); got != want {
		t.Errorf("splitCommands(%q) = %q, want %q", commands, got, want)
	}
}

func TestTabCompletion(t *testing.T) {
	var out strings.Builder
	terminal := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{strings.NewReader(""), &out}, "")
	s := New(fakeRun(), Program{}, io.Discard)
	for _, c := range []struct {
		line, want string
		choices    string // the completions that are printed
	}{
		{"fil", "fil", "files  filter"}, {"file", "files ", ""}, {"conns ", "conns s", ""},
		{"conns s", "conns s", "s1  s2"}, {"conns s2", "conns s2 ", ""}, {"nosuch x", "nosuch x", ""},
	} {
		out.Reset()
		line, pos, ok := s.complete(terminal, c.line, len(c.line), '\t')
		if !ok || line != c.want || pos != len(c.want) || c.choices == "" != (out.Len() == 0) ||
			!strings.Contains(out.String(), c.choices) {
			t.Errorf("complete(%q) = %q, %d, and prints %q; want %q, %d, and %q", c.line, line, pos, out.String(),
				c.want, len(c.want), c.choices)
		}
	}
	if _, _, ok := s.complete(terminal, "fil", 3, 'x'); ok {
		t.Error("complete() handled the key x, want only tab")
	}
	if line, pos, _ := s.complete(terminal, "con s1", 3, '\t'); line != "conns  s1" || pos != 6 {
		t.Errorf("complete(\"con s1\", 3) = %q, %d; want \"conns  s1\", 6", line, pos)
	}
}
