package linearizability

import (
	"math"
	"slices"
	"time"
)

// lost reports whether the acknowledged write x, the last before the read i, is lost rather than late. The read
// returns the content that the key had at the time since.
//
// A node that lags explains a stale read, so a loss needs more: no write after since shows up again, and each node
// that accepts the next writes, or else the node that accepted x, misses them too.
func (e *explainer) lost(i, x int, since time.Duration) bool {
	read, write := e.history[i], e.history[x]
	if write.ServedBy == "" { // the history names no nodes
		return write.Kind != Delete && e.neverRead(x, read.Return)
	}
	missed := map[string]bool{}          // the contents that the read should have seen, or that were replaced since
	writers := map[string]bool{}         // the nodes that accept writes from the read on
	next := time.Duration(math.MaxInt64) // when the first of those writes returns
	for _, w := range e.writes {
		switch {
		case w.end >= read.Call:
			writers[e.history[w.op].ServedBy] = true
			next = min(next, w.end)
		case w.call > since && w.content != contentAfter(read):
			missed[w.content] = true
		}
	}
	if len(writers) == 0 {
		writers[write.ServedBy] = true
	}
	for _, r := range e.reads {
		switch {
		case r.end > read.Call && missed[r.content] && (r.content != "" || r.end < next): // absence is not unique
			return false
		case r.call > write.Return && r.call <= next && r.content == contentAfter(read):
			delete(writers, e.history[r.op].ServedBy)
		}
	}
	return len(writers) == 0
}

// neverRead reports whether no read ever returned the write's value, and none returned a later value by deadline.
func (e *explainer) neverRead(write int, deadline time.Duration) bool {
	return !slices.ContainsFunc(e.reads, func(p observation) bool {
		o := e.history[p.op]
		w, written := e.writers[o.Seen]
		return o.Found && written && (w == write || o.Return <= deadline && e.history[w].Call > e.history[write].Call)
	})
}

// last is like between, but returns the observation that ended last.
func (e evidence) last(from, to time.Duration, except string) int {
	best := observation{op: -1}
	for _, p := range e {
		if p.call > from && p.end < to && p.content != except && (best.op < 0 || p.end >= best.end) {
			best = p
		}
	}
	return best.op
}
