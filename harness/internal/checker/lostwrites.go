package checker

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
	"unicode"

	"tribune/linearizability"
)

// LostWrites finds the accepted writes that a node has lost. The function of that name in package harness states the rules.
func LostWrites(history []linearizability.Op) []linearizability.Anomaly {
	if a := noneAccepted(history); a != nil {
		return a
	}
	all := slices.Collect(comparisons(history))
	shown := map[string]bool{} // keys with a read that shows an expected write; only these are checked
	for _, c := range all {
		if c.shows() {
			shown[c.read.Key] = true
		}
	}
	if len(shown) == 0 && len(all) >= minComparisons {
		r, w := all[0].read, all[0].write
		return []linearizability.Anomaly{{Kind: "no read shows a value", Ops: []int{r.ID, w.ID}, Text: fmt.Sprintf(
			"lost writes cannot be detected; after %s %s %s, the response to %s %s was: %s", w.Kind, w.Key, w.Value,
			r.Kind, r.Key, r.Seen)}}
	}
	var lost []linearizability.Anomaly
	conflicts := conflicts{history: history}
	for _, c := range all {
		if r, w := c.read, c.write; shown[r.Key] && !c.shows() && !conflicts.explains(c) {
			kind, state := linearizability.LostWrite, "no longer has"
			if slices.ContainsFunc(history, c.showsLater) {
				kind, state = linearizability.StaleRead, "does not show"
			}
			got, _ := excerpts(cmp.Or(r.Seen, "nothing"), "")
			lost = append(lost, linearizability.Anomaly{Kind: kind, Ops: []int{r.ID, w.ID}, Text: fmt.Sprintf(
				"%s accepted %s %s %s at %.3f s, but %s it at %.3f s, when %s %s returns: %s", w.ServedBy,
				w.Kind, w.Key, w.Value, w.Return.Seconds(), state, r.Return.Seconds(), r.Kind, r.Key, got)})
		}
	}
	return lost
}

// HasOnlyUncheckedWrites reports whether a history has writes, but no read that must show one of them.
func HasOnlyUncheckedWrites(history []linearizability.Op) bool {
	if !slices.ContainsFunc(history, IsRead) {
		return len(history) > 0
	}
	const minWrites = 10 // the reads may miss fewer by chance, as in a shrunk case
	writes := 0
	for _, o := range history {
		if !IsRead(o) && accepted(o) {
			writes++
		}
	}
	if writes < minWrites {
		return false
	}
	for range comparisons(history) {
		return false // one is enough, and finding all is costly
	}
	return true
}

// minComparisons is the minimum number of comparisons needed to report that no read shows its expected write.
const minComparisons = 10

// comparison pairs a read with a write to look for in its response.
type comparison struct {
	read, write linearizability.Op
	list        bool // writes append to the key rather than replace its value
}

func (c comparison) shows() bool { return shows(c.read.Seen, c.write.Value) }

// showsLater reports whether o is a read of the same key that shows the write after c.read has begun.
func (c comparison) showsLater(o linearizability.Op) bool {
	return IsRead(o) && o.Key == c.read.Key && o.Return > c.read.Call && shows(o.Seen, c.write.Value)
}

// comparisons pairs each read with outcome OK, even one that found nothing, with the writes that it must show.
func comparisons(history []linearizability.Op) iter.Seq[comparison] {
	return func(yield func(comparison) bool) {
		lists := map[string]bool{} // keys whose writes are taken to append; see LostWrites
		for _, r := range history {
			if !IsRead(r) || r.Outcome != linearizability.OK {
				continue
			}
			writes := recentAppends(r, history)
			present := slices.DeleteFunc(slices.Clone(writes), func(w linearizability.Op) bool { return !shows(r.Seen, w.Value) })
			if len(present) > 1 {
				lists[r.Key] = true
			}
			if !lists[r.Key] {
				writes = nil
				if w, certain := lastWrite(r, history); certain {
					writes = append(writes, w)
				}
			}
			for _, w := range writes {
				if !yield(comparison{r, w, lists[r.Key]}) {
					return
				}
			}
		}
	}
}

// conflicts finds writes of other nodes that may have overwritten a write in conflict resolution.
type conflicts struct {
	history    []linearizability.Op
	replicated []comparison // reads that show a write of another node
	scanned    bool         // replicated is filled in
}

// explains reports whether conflict resolution can explain why c.read does not show c.write: another node received a
// deletion or, unless the key is a list, a write that c.read shows, and it may have been replicated to this node only
// after c.write. It reports false if no read in the history shows a write of another node.
func (f *conflicts) explains(c comparison) bool {
	if f.scan(); len(f.replicated) == 0 {
		return false // there is no sign that the nodes replicate
	}
	return slices.ContainsFunc(f.history, func(w linearizability.Op) bool {
		if !mayWrite(w) || w.ServedBy == c.read.ServedBy || w.Call > c.read.Return || !related(w.Key, c.read.Key) {
			return false
		}
		wins := w.Value == "" || !c.list && shows(c.read.Seen, w.Value)
		return wins && !f.arrived(w, c.write)
	})
}

// arrived reports whether the operation earlier is known to have reached write's node before write began: a read
// on that node had shown either earlier itself or a later write to a related key from earlier's node.
func (f *conflicts) arrived(earlier, write linearizability.Op) bool {
	return slices.ContainsFunc(f.replicated, func(c comparison) bool {
		return c.read.ServedBy == write.ServedBy && c.read.Return < write.Call && c.write.ServedBy == earlier.ServedBy &&
			related(c.write.Key, earlier.Key) && (c.write.ID == earlier.ID || c.write.Call > earlier.Return)
	})
}

// scan finds the reads that show a write of another node.
func (f *conflicts) scan() {
	if f.scanned {
		return
	}
	f.scanned = true
	for _, r := range f.history {
		if !IsRead(r) || r.Outcome != linearizability.OK {
			continue
		}
		for _, w := range f.history {
			if w.ServedBy != r.ServedBy && mayWrite(w) && w.Call < r.Return && shows(r.Seen, w.Value) {
				f.replicated = append(f.replicated, comparison{read: r, write: w})
			}
		}
	}
}

// mayWrite reports whether an operation is a write that took effect, or may have.
func mayWrite(o linearizability.Op) bool {
	return !IsRead(o) && (accepted(o) || o.Outcome == linearizability.Unknown)
}

// recentAppends returns the last few writes to r's key that its node accepted before the read r, and after the last
// deletion that may have taken effect.
func recentAppends(r linearizability.Op, history []linearizability.Op) (last []linearizability.Op) {
	const maxWrites = 5
	for _, w := range history {
		switch {
		case IsRead(w), w.Call > r.Return, !related(w.Key, r.Key), w.Outcome == linearizability.Failed:
		case w.Value == "" && (w.Done || w.Outcome == linearizability.Unknown):
			last = nil
		case w.Key == r.Key && w.ServedBy == r.ServedBy && accepted(w) && w.Return < r.Call:
			last = append(last, w)
		}
	}
	return last[max(len(last)-maxWrites, 0):]
}

// noneAccepted reports an anomaly if the service responded to requests, or to writes, but accepted none of them.
func noneAccepted(history []linearizability.Op) []linearizability.Anomaly {
	for _, c := range []struct {
		kind    linearizability.AnomalyKind
		text    string
		selects func(linearizability.Op) bool
	}{
		{"no request is accepted", "requests", func(linearizability.Op) bool { return true }},
		{"no write is accepted", "writes", func(o linearizability.Op) bool { return !IsRead(o) }},
	} {
		all := slices.DeleteFunc(slices.Clone(history), func(o linearizability.Op) bool {
			return !c.selects(o) || o.Outcome != linearizability.OK
		})
		if len(all) == 0 || slices.ContainsFunc(all, func(o linearizability.Op) bool { return o.Done || o.Found }) {
			continue
		}
		last := all[len(all)-1]
		return []linearizability.Anomaly{{Kind: c.kind, Ops: []int{last.ID}, Text: fmt.Sprintf(
			"rejected %s: %d, so check their methods, paths and bodies in Generate and Do; the last was %s %s %s, "+
				"and the response was: %s", c.text, len(all), last.Kind, last.Key, last.Value, last.Seen)}}
	}
	return nil
}

// lastWrite returns the write that a read must show: the last one to its key that its node accepted before the read.
// certain is false if there is none, if it is a deletion, or if another write could have replaced it.
func lastWrite(r linearizability.Op, history []linearizability.Op) (last linearizability.Op, certain bool) {
	for _, w := range history {
		if w.Key == r.Key && !IsRead(w) && accepted(w) && w.ServedBy == r.ServedBy &&
			w.Return < r.Call && w.Return >= last.Return {
			last = w
			certain = w.Value != ""
		}
	}
	if !certain {
		return last, false
	}
	for _, w := range history {
		switch {
		case IsRead(w), w.ID == last.ID, w.Call > r.Return, !related(w.Key, r.Key):
		case accepted(w) && w.Return > last.Call:
			return last, false
		case w.Outcome == linearizability.Unknown && w.Return+maxRequestDelay > last.Call &&
			(w.Value == "" || shows(r.Seen, w.Value)):
			return last, false
		}
	}
	return last, true
}

// maxRequestDelay is how long a request is assumed to be able to reach a service after its client gave up: TCP
// retransmits it once the network has healed.
const maxRequestDelay = 15 * time.Second

// related reports whether two paths are equal or one is an ancestor of the other.
func related(a, b string) bool {
	return strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/")
}

func accepted(w linearizability.Op) bool { return w.Outcome == linearizability.OK && w.Done }

// IsRead reports whether an operation has the kind get, in any case of letters.
func IsRead(o linearizability.Op) bool {
	return strings.EqualFold(string(o.Kind), string(linearizability.Get))
}

// shows reports whether text contains value, not followed by a letter or digit: c1-10 does not show c1-1.
func shows(text, value string) bool {
	for value != "" {
		_, after, found := strings.Cut(text, value)
		if !found {
			return false
		}
		if next := []rune(after + " ")[0]; !unicode.IsDigit(next) && !unicode.IsLetter(next) {
			return true
		}
		text = after
	}
	return false
}
