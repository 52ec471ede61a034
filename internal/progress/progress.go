// Package progress reports the progress of long work: on a terminal in one line that is updated in
// place, and otherwise in a new line from time to time. Commands write it to standard error, so
// that other programs can read their standard output.
package progress

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/term"
)

// Minimum times between two updates.
const (
	terminalInterval = 200 * time.Millisecond
	logInterval      = 10 * time.Second
)

// Line is a progress line. It is safe for concurrent use.
type Line struct {
	w        io.Writer
	terminal bool
	interval time.Duration

	mu    sync.Mutex // guards the fields below
	last  time.Time  // time of the last update, or of New
	shown bool       // the line is on the terminal
}

// New returns a progress line for a terminal or any other writer.
func New(w io.Writer) *Line {
	l := &Line{w: w, interval: logInterval, last: time.Now()}
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		l.terminal = true
		l.interval = terminalInterval
	}
	return l
}

// Show updates the line if the last update is old enough. Only then does it call text.
func (l *Line) Show(text func() string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.last) < l.interval {
		return
	}
	l.last = time.Now()
	// Errors are ignored: a failure to show progress must not stop the work.
	if !l.terminal {
		_, _ = fmt.Fprintln(l.w, text())
		return
	}
	_, _ = fmt.Fprintf(l.w, "\r\x1b[K%s", text())
	l.shown = true
}

// Clear removes the line from the terminal, before other output.
func (l *Line) Clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shown {
		_, _ = fmt.Fprint(l.w, "\r\x1b[K")
		l.shown = false
	}
}

// Print writes a message that stays, in place of the line.
func (l *Line) Print(message string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shown {
		message = "\r\x1b[K" + message
		l.shown = false
	}
	_, _ = fmt.Fprintln(l.w, message)
}

// Left estimates the remaining time from the time taken by the finished part: "about 3 min left".
// It returns "" if done is not between 1 and total.
func Left(elapsed time.Duration, done, total int) string {
	if done <= 0 || done > total {
		return ""
	}
	return About(time.Duration(float64(elapsed) / float64(done) * float64(total-done)))
}

// Speed formats how much faster than real time a simulation has run: "12 times real time", or "0.07 times real time".
func Speed(virtual, took time.Duration) string {
	ratio := virtual.Seconds() / took.Seconds()
	decimals := 0
	switch {
	case ratio < 0.95:
		decimals = 2
	case ratio < 9.95:
		decimals = 1
	}
	return fmt.Sprintf("%.*f times real time", decimals, ratio)
}

// About formats a remaining time: "about 3 min left".
func About(left time.Duration) string {
	switch {
	case left < time.Minute:
		return fmt.Sprintf("about %.0f s left", left.Seconds())
	case left < 2*time.Hour:
		return fmt.Sprintf("about %.0f min left", left.Minutes())
	}
	return fmt.Sprintf("about %.0f h left", left.Hours())
}
