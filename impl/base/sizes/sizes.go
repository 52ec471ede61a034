// Package sizes holds the configurable sizes of an agent's log, messages, buffers and caches, and their defaults.
// docs/reference/limits.md says what happens beyond each of them.
package sizes

import (
	"cmp"
	"fmt"
)

// Limits are the sizes, in bytes unless a name says otherwise. In each field, zero selects the default.
type Limits struct {
	SegmentMB      float64 // of a file of the raft log, in MiB
	MessageEntries int     // log entries that raft reads for a follower at a time
	Message        int     // of the log entries in one message to a follower
	LogCache       int     // of the log entries that are kept in memory
	Backlog        int     // of a leader's uncommitted commands, for small and for large ones each
	RestoreChunk   int     // of the part of a restored snapshot that goes into one log entry
	Requests       int     // of the requests in progress
	Responses      int     // of the responses that wait for their readers
	Cache          int     // of the results for ?cached
	ACLCache       int     // of the cached tokens, and again of their policies
	DeltaCache     int     // of the lists that are kept as the bases of differences
	DeltaMinItems  int     // items from which a server sends a list as differences
}

// WithDefaults returns l with the default in place of each zero.
func (l Limits) WithDefaults() Limits {
	return Limits{
		SegmentMB:      cmp.Or(l.SegmentMB, 16),
		MessageEntries: cmp.Or(l.MessageEntries, 64),
		Message:        cmp.Or(l.Message, 2<<20),
		LogCache:       cmp.Or(l.LogCache, 32<<20),
		Backlog:        cmp.Or(l.Backlog, 32<<20),
		RestoreChunk:   cmp.Or(l.RestoreChunk, 128<<10),
		Requests:       cmp.Or(l.Requests, 256<<20),
		Responses:      cmp.Or(l.Responses, 256<<20),
		Cache:          cmp.Or(l.Cache, 256<<20),
		ACLCache:       cmp.Or(l.ACLCache, 64<<20),
		DeltaCache:     cmp.Or(l.DeltaCache, 128<<20),
		DeltaMinItems:  cmp.Or(l.DeltaMinItems, 64),
	}
}

// Default returns the default sizes.
func Default() Limits { return Limits{}.WithDefaults() }

// Segment returns SegmentMB in bytes.
func (l Limits) Segment() int { return int(l.SegmentMB * (1 << 20)) }

// Format returns a size for messages, in the largest unit that divides it: "32 MiB", "1000 bytes".
func Format(bytes int) string {
	switch {
	case bytes%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", bytes>>20)
	case bytes%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", bytes>>10)
	}
	return fmt.Sprintf("%d bytes", bytes)
}
