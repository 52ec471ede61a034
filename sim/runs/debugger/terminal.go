package debugger

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"

	"tribune/sim/trace"
)

// ErrCommand is the error of a script in which a command failed.
var ErrCommand = errors.New("a command failed")

// ErrDiverged reports that a replay diverged from the recorded run.
var ErrDiverged = errors.New("the program did not repeat the recorded run")

// Serve runs commands, which are separated by semicolons. If commands is empty, it reads them from in:
// interactively if in and the session's output are both terminals, and otherwise one per line.
func (s *Session) Serve(ctx context.Context, commands string, in io.Reader) error {
	switch {
	case commands != "":
		return s.runScript(ctx, strings.NewReader(splitCommands(commands)))
	case isTerminal(in) && isTerminal(s.out):
		return s.interact(ctx, in.(*os.File))
	}
	return s.runScript(ctx, in)
}

// isTerminal reports whether a reader or writer is a terminal.
func isTerminal(f any) bool {
	file, ok := f.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// runScript reads commands, one per line, and runs them. It prints each command before its output.
func (s *Session) runScript(ctx context.Context, in io.Reader) error {
	readCtx, stop := context.WithCancel(ctx)
	defer stop()
	lines, readErr := scanLines(readCtx, in)
	var commandErr error
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-readErr:
			return errors.Join(commandErr, err, s.divergence())
		case line := <-lines:
			s.Printf("%s%s\n", s.Prompt(), line)
			err := s.Do(ctx, line)
			switch {
			case errors.Is(err, ErrQuit):
				return errors.Join(commandErr, s.divergence())
			case ctx.Err() != nil:
				return ctx.Err()
			case err != nil:
				s.Printf("%v\n", err)
				commandErr = fmt.Errorf("%w: %q", ErrCommand, line)
			}
		}
	}
}

// scanLines sends the non-empty lines of in, then the read error (nil at EOF), until the context ends. A blocked
// read cannot be canceled, so the reading goroutine may live until the process exits.
func scanLines(ctx context.Context, in io.Reader) (<-chan string, <-chan error) {
	lines, readErr := make(chan string), make(chan error)
	send := func(line string) bool {
		select {
		case lines <- line:
			return true
		case <-ctx.Done():
			return false
		}
	}
	go func() {
		r := bufio.NewScanner(in)
		for r.Scan() {
			if line := strings.TrimSpace(r.Text()); line != "" && !send(line) {
				return
			}
		}
		select {
		case readErr <- r.Err():
		case <-ctx.Done():
		}
	}()
	return lines, readErr
}

// divergence returns ErrDiverged if a replay diverged from the recorded run.
func (s *Session) divergence() error {
	if s.diverged {
		return ErrDiverged
	}
	return nil
}

// splitCommands replaces semicolons between commands with newlines. A semicolon in double quotes belongs
// to its command.
func splitCommands(commands string) string {
	quoted, escaped := false, false
	return strings.Map(func(c rune) rune {
		switch {
		case escaped:
			escaped = false
		case c == '\\' && quoted:
			escaped = true
		case c == '"':
			quoted = !quoted
		case c == ';' && !quoted:
			return '\n'
		}
		return c
	}, commands)
}

// interact runs commands from a terminal.
func (s *Session) interact(ctx context.Context, in *os.File) error {
	s.Printf("Type help for a list of commands, or quit to exit. Tab completes a word.\n%s", s.startHint())
	t := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{in, s.out}, "")
	t.AutoCompleteCallback = func(line string, pos int, key rune) (string, int, bool) {
		return s.complete(t, line, pos, key)
	}
	for {
		line, err := readLine(in, t, s.Prompt())
		if errors.Is(err, io.EOF) {
			s.Printf("\n")
			return nil
		}
		if err != nil {
			return err
		}
		err = s.Do(ctx, line)
		switch {
		case errors.Is(err, ErrQuit):
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			s.Printf("%v\n", err)
		}
	}
}

// startHint suggests commands for a session that is at the start of the run, where the nodes are not running yet.
func (s *Session) startHint() string {
	if s.pos.event > 0 {
		return ""
	}
	commands := "goto 10s"
	for _, kind := range []trace.Kind{trace.Fault, trace.Check} {
		if slices.ContainsFunc(s.run.Events, func(e trace.Event) bool { return e.Kind == kind }) {
			commands += fmt.Sprintf(", until kind=%v", kind)
		}
	}
	return "This is the start of the run, and the nodes are not running yet. Try: " + commands + ".\n"
}

// readLine reads a line. The terminal is in raw mode only while it reads, so that Ctrl-C can interrupt a
// slow command.
func readLine(in *os.File, t *term.Terminal, prompt string) (string, error) {
	fd := int(in.Fd())
	oldState, err := term.MakeRaw(fd)
	if err != nil {
		return "", err
	}
	if width, height, err := term.GetSize(fd); err == nil && width > 0 {
		_ = t.SetSize(width, height) // on failure, lines may wrap at the wrong column
	}
	t.SetPrompt(prompt)
	line, err := t.ReadLine()
	return line, errors.Join(err, term.Restore(fd, oldState))
}

// complete extends a word to the common prefix of its completions. If that adds nothing, it lists the completions.
func (s *Session) complete(t *term.Terminal, line string, pos int, key rune) (string, int, bool) {
	if key != '\t' {
		return "", 0, false
	}
	words := s.Complete(line[:pos])
	if len(words) == 0 {
		return line, pos, true
	}
	common := words[0]
	for _, w := range words[1:] {
		for !strings.HasPrefix(w, common) {
			common = common[:len(common)-1]
		}
	}
	if len(words) == 1 {
		common += " "
	}
	begin := strings.LastIndex(line[:pos], " ") + 1
	if begin+len(common) == pos {
		_, _ = fmt.Fprintf(t, "%s\n", strings.Join(words, "  ")) // fails only if the terminal is closed
	}
	return line[:begin] + common + line[pos:], begin + len(common), true
}
