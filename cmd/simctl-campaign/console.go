package main

import (
	"fmt"
	"io"
	"sync"
	"time"

	"tribune/internal/progress"
)

// console prints messages to standard output, and the progress line, warnings and errors to standard error. It is safe
// for concurrent use.
type console struct {
	stdout, stderr io.Writer
	line           *progress.Line

	mu          sync.Mutex // serializes output, and guards lastWarning
	lastWarning time.Time  // when warnNATS last printed
}

func newConsole(stdout, stderr io.Writer) *console {
	return &console{stdout: stdout, stderr: stderr, line: progress.New(stderr)}
}

func (c *console) printf(format string, args ...any) { c.write(c.stdout, format, args) }
func (c *console) warnf(format string, args ...any)  { c.write(c.stderr, format, args) }

func (c *console) write(w io.Writer, format string, args []any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.line.Clear()
	_, _ = fmt.Fprintf(w, format+"\n", args...) // a failed write must not stop the campaign
}

func (c *console) progress(text func() string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.line.Show(text)
}

// warnNATS prints a NATS error as a warning. It is rate-limited, since several goroutines may see the same outage.
func (c *console) warnNATS(err error) {
	c.mu.Lock()
	due := time.Since(c.lastWarning) >= 10*time.Second
	if due {
		c.lastWarning = time.Now()
	}
	c.mu.Unlock()
	if due {
		c.warnf("  NATS error: %v", err)
	}
}

// count returns a number followed by a noun, in the plural unless n is 1.
func count[N int | uint64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
