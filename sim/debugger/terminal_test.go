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
	terminal, keyboard := io.Pipe()
	defer func() { _ = keyboard.Close() }()
	interrupt()
	if err := New(fakeRun(), Program{}, io.Discard).Serve(ctx, "", terminal); !errors.Is(err, context.Canceled) {
		t.Errorf("Serve() = %v, want context.Canceled", err)
	}
}

func TestSemicolonsInCommands(t *testing.T) {
	const commands, want = `where;until text~"a;b"; quit`, "where\nuntil text~\"a;b\"\n quit"
	if got := lines(commands); got != want {
		t.Errorf("lines(%q) = %q, want %q", commands, got, want)
	}
}

func TestTabCompletion(t *testing.T) {
	var shown strings.Builder
	terminal := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{strings.NewReader(""), &shown}, "")
	s := New(fakeRun(), Program{}, io.Discard)
	for _, c := range []struct {
		line, want string
		choices    string // the completions that are printed
	}{
		{"fil", "fil", "files  filter"}, {"file", "files ", ""}, {"conns ", "conns s", ""},
		{"conns s", "conns s", "s1  s2"}, {"conns s2", "conns s2 ", ""}, {"nosuch x", "nosuch x", ""},
	} {
		shown.Reset()
		line, pos, ok := s.complete(terminal, c.line, len(c.line), '\t')
		if !ok || line != c.want || pos != len(c.want) || c.choices == "" != (shown.Len() == 0) ||
			!strings.Contains(shown.String(), c.choices) {
			t.Errorf("complete(%q) = %q, %d, and prints %q; want %q, %d, and %q", c.line, line, pos, shown.String(),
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
