package cli

import (
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Much of what commands print was written by other users of the cluster, who must not be able to control the
// operator's terminal, or to forge rows of a table. Names and descriptions are always passed through printable. Data
// that scripts need byte for byte, such as keys and their values, is escaped only on a terminal, by forTerminal.

// isControl reports whether r moves the cursor, begins an escape sequence, or reorders the text that follows it.
func isControl(r rune) bool {
	return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) || '\u202a' <= r && r <= '\u202e' ||
		'\u2066' <= r && r <= '\u2069'
}

// printable quotes text that would otherwise break a table or control the terminal.
func printable(s string) string {
	if !utf8.ValidString(s) || strings.ContainsFunc(s, isControl) {
		return strconv.Quote(s)
	}
	return s
}

// printf is like fmt.Fprintf, but passes the arguments that are strings through printable.
func printf(w io.Writer, format string, args ...any) {
	for i, arg := range args {
		if s, ok := arg.(string); ok {
			args[i] = printable(s)
		}
	}
	fmt.Fprintf(w, format, args...)
}

// escapeControls replaces invalid bytes, and control characters other than tabs and line ends, with escapes. JSON
// stays valid.
func escapeControls(s string) string {
	var b strings.Builder
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r == '\t' || r == '\n' || strings.HasPrefix(s, "\r\n"):
			b.WriteRune(r)
		case r < ' ' || r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, s[0])
		case isControl(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
		s = s[size:]
	}
	return b.String()
}

// forTerminal returns a writer that applies escapeControls if w is a terminal, and otherwise w.
func forTerminal(w io.Writer) io.Writer {
	if f, ok := w.(interface{ Stat() (fs.FileInfo, error) }); ok {
		if info, err := f.Stat(); err == nil && info.Mode()&fs.ModeCharDevice != 0 {
			return &terminal{out: w}
		}
	}
	return w
}

// forChild undoes forTerminal, so that a child process inherits the terminal itself.
func forChild(w io.Writer) io.Writer {
	if t, ok := w.(*terminal); ok {
		return t.out
	}
	return w
}

type terminal struct {
	mu      sync.Mutex
	out     io.Writer
	partial string // the first bytes of a character that the next write completes
}

func (t *terminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.partial + string(p)
	end := max(len(s)-utf8.UTFMax+1, 0)
	for end < len(s) && utf8.FullRuneInString(s[end:]) {
		end++
	}
	t.partial = s[end:]
	if _, err := io.WriteString(t.out, escapeControls(s[:end])); err != nil {
		return 0, err
	}
	return len(p), nil
}

// keyName returns a key for a listing: printable on a terminal, and otherwise as it is.
func (c *call) keyName(key string) string {
	if _, ok := c.Stdout.(*terminal); ok {
		return printable(key)
	}
	return key
}
