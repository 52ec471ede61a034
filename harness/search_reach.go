package harness

import (
	"fmt"
	"strings"
	"time"

	"tribune/harness/internal/checker"
	"tribune/internal/text"
)

// A volume is what the clients of a run have written, with acknowledgment.
type volume struct {
	Writes, Bytes int
	Largest       int // the bytes of one write
}

func (v *volume) add(bytes int) {
	v.Writes++
	v.Bytes += bytes
	v.Largest = max(v.Largest, bytes)
}

// reach says how far the runs of a search have got. Its figures are the highest of any one run.
type reach struct {
	faultPhase time.Duration
	written    volume

	hasQueue, hasLock           bool
	redeliveries, expiredLeases int
}

// add extends the reach to a run.
func (all *reach) add(r Result) {
	all.faultPhase = max(all.faultPhase, r.Healed)
	all.written = volume{
		Writes:  max(all.written.Writes, r.observed.Written.Writes),
		Bytes:   max(all.written.Bytes, r.observed.Written.Bytes),
		Largest: max(all.written.Largest, r.observed.Written.Largest),
	}
	if len(r.observed.Details) == 0 { // the kinds of operations are the user's own
		return
	}
	received := map[string]bool{}
	redeliveries, expiredLeases := 0, 0
	for _, o := range r.History {
		switch o.Kind {
		case checker.Dequeue:
			all.hasQueue = true
			if o.Found && received[o.Seen] {
				redeliveries++
			}
			received[o.Seen] = true
		case checker.Renew:
			all.hasLock = true
			if succeeded(o) && !o.Done {
				expiredLeases++
			}
		}
	}
	all.redeliveries = max(all.redeliveries, redeliveries)
	all.expiredLeases = max(all.expiredLeases, expiredLeases)
}

func (all reach) String() string {
	w := all.written
	parts := []string{fmt.Sprint(all.faultPhase.Round(time.Second), " of faults"), text.Count(w.Writes, "write")}
	if w.Bytes > 0 {
		parts = append(parts, formatBytes(w.Bytes)+" in all", formatBytes(w.Largest)+" at once")
	}
	if all.hasQueue {
		parts = append(parts, text.Count(all.redeliveries, "repeated receipt"))
	}
	if all.hasLock {
		parts = append(parts, text.Count(all.expiredLeases, "expired lease"))
	}
	return "at most " + strings.Join(parts, ", ") + " in one case; what the program does only beyond that is untested"
}

// formatBytes formats a size. It rounds up, since the result stands for an upper bound.
func formatBytes(n int) string {
	const kib, mib = 1 << 10, 1 << 20
	switch {
	case n >= 10*mib:
		return fmt.Sprintf("%d MiB", (n+mib-1)/mib)
	case n >= kib:
		return fmt.Sprintf("%d KiB", (n+kib-1)/kib)
	}
	return text.Count(n, "byte")
}
