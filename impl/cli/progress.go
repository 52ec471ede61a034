package cli

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const progressInterval = 5 * time.Second

// progress reports on standard error that a long operation is still running. It counts the bytes that are
// written to it.
type progress struct {
	bytes   atomic.Int64
	done    chan struct{}
	printer sync.WaitGroup
}

// startProgress prints a line every progressInterval until stop is called. total is the expected number
// of bytes, or 0 if it is unknown.
func (c *call) startProgress(label string, total int64) *progress {
	p := &progress{done: make(chan struct{})}
	p.printer.Go(func() {
		for start := time.Now(); ; {
			select {
			case <-p.done:
				return
			case <-time.After(progressInterval):
			}
			line := fmt.Sprintf("%s: %v", label, time.Since(start).Round(time.Second))
			if n := p.bytes.Load(); n > 0 || total > 0 {
				line += ", " + byteSize(n)
			}
			if total > 0 {
				line += " of " + byteSize(total)
			}
			fmt.Fprintln(c.Stderr, line)
		}
	})
	return p
}

func (p *progress) Write(b []byte) (int, error) {
	p.bytes.Add(int64(len(b)))
	return len(b), nil
}

func (p *progress) stop() {
	close(p.done)
	p.printer.Wait()
}

// byteSize formats a size as Consul does: 831B, 39.9KB, 61KB.
func byteSize(n int64) string {
	size, units := float64(n), []string{"B", "KB", "MB", "GB", "TB"}
	for size >= 1024 && len(units) > 1 {
		size, units = size/1024, units[1:]
	}
	return strings.TrimSuffix(strconv.FormatFloat(size, 'f', 1, 64), ".0") + units[0]
}
