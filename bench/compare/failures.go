//go:build linux

package main

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"sync"
)

// numbers matches what differs between errors with the same cause: ports, indexes and IDs.
var numbers = regexp.MustCompile(`[0-9a-f-]*[0-9][0-9a-f-]*`)

// A failureLog counts failed requests by their cause. It is safe for concurrent use.
type failureLog struct {
	mu      sync.Mutex
	byCause map[string]failureCount
}

type failureCount struct {
	requests int
	example  string
}

func (l *failureLog) add(op operation, err error) {
	text := fmt.Sprintf("%s: %v", op, err)
	cause := numbers.ReplaceAllString(text, "")
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byCause == nil {
		l.byCause = map[string]failureCount{}
	}
	l.byCause[cause] = failureCount{l.byCause[cause].requests + 1, text}
}

func (l *failureLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.byCause)
}

func (l *failureLog) total() (requests int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.byCause {
		requests += c.requests
	}
	return requests
}

// print writes a line for each cause.
func (l *failureLog) print(w io.Writer, prefix string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, cause := range slices.Sorted(maps.Keys(l.byCause)) {
		c := l.byCause[cause]
		fmt.Fprintf(w, "%s: %d failed, such as %s\n", prefix, c.requests, c.example)
	}
}
