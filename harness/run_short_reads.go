package harness

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"tribune/sim/detrt/callstack"
	"tribune/sim/trace"
)

// A shortRead is a read that ended where Environment.Split had cut a segment.
type shortRead struct {
	At   time.Duration
	Text string
}

// observeShortReads keeps r.result.ShortReads up to date.
func (r *run) observeShortReads() {
	if !r.c.Split {
		return
	}
	places := map[callstack.Stack]string{} // describing a stack is costly, and a program reads in few places
	r.world.Observe(slog.LevelInfo, func(e trace.Event) {
		if e.Kind != trace.NetShortRead {
			return
		}
		stack := callstack.Capture()
		place, isKnown := places[stack]
		if !isKnown {
			place = stack.String()
			places[stack] = place
		}
		text := fmt.Sprintf("on %s from %s, %s only %d", e.Node, e.Peer, e.Text, e.Size)
		if place != "" {
			text += ", in " + place
		}
		r.result.ShortReads = append(r.result.ShortReads, shortRead{At: e.At, Text: text})
	})
}

// maxShortReads is the number of short reads that the description of a problem names.
const maxShortReads = 3

// describeShortReads describes the last short reads before the problem.
func (r Result) describeShortReads() (lines []string) {
	at, known := r.problemTime()
	before := slices.DeleteFunc(slices.Clone(r.observed.ShortReads), func(read shortRead) bool { return known && read.At > at })
	for _, read := range before[max(0, len(before)-maxShortReads):] {
		lines = append(lines, fmt.Sprintf("short read at %.3f s: %s", read.At.Seconds(), read.Text))
	}
	return lines
}
