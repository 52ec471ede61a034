package linearizability

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// AnomalyKind is the kind of an anomaly.
type AnomalyKind string

// The kinds of anomalies.
const (
	NeverWritten  AnomalyKind = "read of a value that was never written"
	TooEarly      AnomalyKind = "read of a value before it was written"
	StaleRead     AnomalyKind = "stale read"
	LostWrite     AnomalyKind = "lost write"
	IndexWentBack AnomalyKind = "index that went back"
	IndexShared   AnomalyKind = "one index for two values"
	IndexChanged  AnomalyKind = "two indexes for one value"
	TwoSuccesses  AnomalyKind = "two successful CAS from one index"
	StaleCAS      AnomalyKind = "CAS on an index that was replaced"
	NoOrder       AnomalyKind = "no order"
	TwoHolders    AnomalyKind = "two holders of one token"
	TokenWentBack AnomalyKind = "token that went back"
	DeadSession   AnomalyKind = "session that came back"
)

// Anomaly is a contradiction in a history, described in a sentence.
type Anomaly struct {
	Kind AnomalyKind   `json:"kind"`
	Key  string        `json:"key"`  // a key, a transaction's group of keys joined by "+", or "lock"
	At   time.Duration `json:"at"`   // the call time of Ops[0]
	Text string        `json:"text"` // a sentence, without the full stop
	// Ops are the IDs of the operations involved. The first one is the operation with the
	// impossible result. Ops is empty, and At is 0, if the search for the operations timed out.
	Ops []int `json:"ops"`
}

// maxAnomalies limits the anomalies of a key. The first ones are the most useful.
const maxAnomalies = 200

// Explain describes the contradictions in a history that Check found not to be
// linearizable. For each key of the result it lists contradictions that involve up to three
// operations, in time order. If it finds none, it searches for a small set of operations without a
// valid order, for up to limit of real time per key.
func Explain(history []Op, r Result, limit time.Duration) []Anomaly {
	var all []Anomaly
	for _, key := range r.Keys {
		var ops []int
		for i, o := range history {
			if o.Key == key && o.Outcome != Failed && (o.Kind != Get || o.Outcome == OK) {
				ops = append(ops, i)
			}
		}
		found := newExplainer(key, history, ops).anomalies()
		if len(found) == 0 {
			found = contradiction(history, ops, key, limit)
		}
		all = append(all, found...)
	}
	return all
}

// explainer finds impossible results in a key's history. Values are unique, so a replaced value
// never returns.
type explainer struct {
	key     string
	history []Op
	ops     []int          // indexes in history of the operations on the key
	writers map[string]int // the write of each value
	refused map[string]int // writes that certainly had no effect, by value
	first   map[string]int // the earliest read to return each value
	writes  evidence       // writes that certainly took effect
	reads   evidence
	deletes []int // deletes that may have taken effect
}

func newExplainer(key string, history []Op, ops []int) *explainer {
	r := &explainer{
		key:     key,
		history: history,
		ops:     ops,
		writers: map[string]int{},
		refused: map[string]int{},
		first:   map[string]int{},
	}
	for i, o := range history {
		if o.Key == key && o.Value != "" && (o.Outcome == Failed || o.Kind == CAS && o.Outcome == OK && !o.Done) {
			r.refused[o.Value] = i
		}
	}
	for _, i := range ops {
		o := history[i]
		switch {
		case o.Kind == Get:
			r.reads = append(r.reads, observation{i, o.Call, o.Return, value(o)})
			if earlier, ok := r.first[o.Seen]; o.Found && (!ok || o.Return < history[earlier].Return) {
				r.first[o.Seen] = i
			}
		case o.refused():
		default:
			if o.Kind == Delete || o.Kind == DeleteCAS {
				r.deletes = append(r.deletes, i)
			} else {
				r.writers[o.Value] = i
			}
			// A delete-cas of a missing entry also reports success.
			if o.Outcome == OK && o.Kind != DeleteCAS {
				r.writes = append(r.writes, observation{i, o.Call, o.Return, value(o)})
			}
		}
	}
	r.writes.sort()
	r.reads.sort()
	return r
}

// refused reports whether o is a conditional change that was refused.
func (o Op) refused() bool {
	return (o.Kind == CAS || o.Kind == DeleteCAS) && o.Outcome == OK && !o.Done
}

// value returns the key's content right after an operation: "=" followed by the value, or "" for no entry.
func value(o Op) string {
	if o.Kind == Get && o.Found {
		return "=" + o.Seen
	}
	if o.Kind == Put || o.Kind == CAS {
		return "=" + o.Value
	}
	return ""
}

// anomalies lists the contradictions in time order. Reads contradicted by acknowledged
// writes are no evidence against other reads: otherwise one stale read would make the later
// correct ones look wrong.
func (r *explainer) anomalies() []Anomaly {
	againstWrites := r.readAnomalies(func(i int) *Anomaly {
		if r.history[i].Found {
			return r.checkValue(i, r.writes)
		}
		return r.checkNotFound(i, r.writes)
	})
	wrong := map[int]bool{} // by ID
	for _, a := range againstWrites {
		wrong[a.Ops[0]] = true
	}
	r.reads = slices.DeleteFunc(r.reads, func(p observation) bool { return wrong[r.history[p.op].ID] })
	againstReads := r.readAnomalies(func(i int) *Anomaly {
		switch {
		case wrong[r.history[i].ID]:
			return nil
		case r.history[i].Found:
			return r.checkValue(i, r.reads)
		}
		return r.checkNotFound(i, r.reads)
	})
	for _, a := range againstReads {
		wrong[a.Ops[0]] = true
	}
	all := slices.Concat(againstWrites, againstReads, r.checkIndexes(wrong), r.checkConditions())
	slices.SortStableFunc(all, func(a, b Anomaly) int { return cmp.Compare(a.At, b.At) })
	return all[:min(len(all), maxAnomalies)]
}

// readAnomalies calls check for each read, and collects the anomalies.
func (r *explainer) readAnomalies(check func(i int) *Anomaly) []Anomaly {
	var all []Anomaly
	for _, i := range r.ops {
		if r.history[i].Kind != Get {
			continue
		}
		if a := check(i); a != nil {
			all = append(all, *a)
		}
	}
	return all
}

// anomaly returns an anomaly of operations, given by their indexes in the history.
func (r *explainer) anomaly(kind AnomalyKind, ops []int, format string, args ...any) *Anomaly {
	a := &Anomaly{Kind: kind, Key: r.key, At: r.history[ops[0]].Call, Text: fmt.Sprintf(format, args...)}
	for _, i := range ops {
		a.Ops = append(a.Ops, r.history[i].ID)
	}
	return a
}

// checkValue checks a read that returned a value, against writes or against other reads.
func (r *explainer) checkValue(i int, by evidence) *Anomaly {
	o := r.history[i]
	w, written := r.writers[o.Seen]
	if !written {
		if f, ok := r.refused[o.Seen]; ok {
			return r.anomaly(NeverWritten, []int{i, f}, "%s, though the %s that wrote it was refused", r.describeRead(i),
				r.history[f].Kind)
		}
		return r.anomaly(NeverWritten, []int{i}, "%s; no client ever wrote that value", r.describeRead(i))
	}
	if write := r.history[w]; write.Call > o.Return {
		return r.anomaly(TooEarly, []int{i, w}, "%s; client %d began to write it only at %s", r.describeRead(i),
			write.Client, seconds(write.Call))
	}
	// The value existed once its writer, or the first read of it, had returned. A different
	// value after that proves that it was replaced.
	for _, witness := range []int{w, r.first[o.Seen]} {
		if r.history[witness].Outcome != OK {
			continue
		}
		if x := by.between(r.history[witness].Return, o.Call, value(o)); x >= 0 {
			return r.staleRead(i, witness, x)
		}
	}
	return nil
}

// staleRead returns the anomaly of a read that returned a replaced value: operation witness proves that
// the value existed, and the later operation x that it was replaced.
func (r *explainer) staleRead(i, witness, x int) *Anomaly {
	o := r.history[i]
	before := r.history[witness]
	after := r.history[x]
	ops := []int{i, x}
	readBy := ""
	if before.Kind == Get {
		ops = append(ops, witness)
		readBy = fmt.Sprintf(", which client %d had read by %s,", before.Client, seconds(before.Return))
	}
	if after.Kind == Get {
		return r.anomaly(StaleRead, ops, "%s; %s%s was gone by then: %s by %s", r.describeRead(i), o.Seen, readBy,
			r.describeEvidence(x), seconds(after.Return))
	}
	kind := StaleRead
	note := ""
	if after.Kind != Delete && r.unread(x, o.Return) {
		kind = LostWrite
		note = ", and was never seen"
	}
	return r.anomaly(kind, ops, "%s; %s%s was %s, acknowledged at %s%s", r.describeRead(i), o.Seen, readBy,
		r.describeOverwrite(x), seconds(after.Return), note)
}

// checkNotFound checks a read that found no entry. It is wrong if there is an earlier value and no delete since.
func (r *explainer) checkNotFound(i int, by evidence) *Anomaly {
	o := r.history[i]
	var last time.Duration = -1 // the return of the last delete that may have taken effect
	for _, d := range r.deletes {
		del := r.history[d]
		if del.Call > o.Return {
			continue
		}
		if del.Outcome == Unknown || del.Return >= o.Call {
			return nil
		}
		last = max(last, del.Return)
	}
	x := by.between(last, o.Call, "")
	if x < 0 {
		return nil
	}
	shown := r.history[x]
	if shown.Kind == Get {
		return r.anomaly(StaleRead, []int{i, x}, "%s; by %s %s, and no client deleted it since", r.describeRead(i),
			seconds(shown.Return), r.describeEvidence(x))
	}
	kind := StaleRead
	if r.unread(x, o.Return) {
		kind = LostWrite
	}
	return r.anomaly(kind, []int{i, x}, "%s; client %d had written %s, acknowledged at %s, and no client deleted it since",
		r.describeRead(i), shown.Client, shown.Value, seconds(shown.Return))
}

// unread reports whether no read ever returned the write's value, and none returned a later value by the given time.
func (r *explainer) unread(write int, by time.Duration) bool {
	start := r.history[write].Call
	for _, p := range r.reads {
		o := r.history[p.op]
		if !o.Found {
			continue
		}
		if o.Seen == r.history[write].Value {
			return false
		}
		if w, ok := r.writers[o.Seen]; ok && o.Return <= by && r.history[w].Call > start {
			return false
		}
	}
	return true
}

// describeRead describes a read and its result.
func (r *explainer) describeRead(i int) string {
	o := r.history[i]
	from := ""
	if o.ServedBy != "" {
		from = " from " + o.ServedBy
	}
	if !o.Found {
		return fmt.Sprintf("client %d read %s at %s%s and found nothing", o.Client, o.Key, seconds(o.Call), from)
	}
	return fmt.Sprintf("client %d read %s=%s at %s%s", o.Client, o.Key, o.Seen, seconds(o.Call), from)
}

// describeEvidence describes an earlier read as evidence.
func (r *explainer) describeEvidence(i int) string {
	o := r.history[i]
	seen := o.Seen
	if !o.Found {
		seen = "nothing"
	}
	if o.ServedBy != "" {
		return fmt.Sprintf("client %d had read %s from %s", o.Client, seen, o.ServedBy)
	}
	return fmt.Sprintf("client %d had read %s", o.Client, seen)
}

// describeOverwrite describes how a write replaced the previous value.
func (r *explainer) describeOverwrite(i int) string {
	o := r.history[i]
	if o.Kind == Delete {
		return fmt.Sprintf("deleted by client %d", o.Client)
	}
	return fmt.Sprintf("overwritten by %s of client %d", o.Value, o.Client)
}

func seconds(t time.Duration) string {
	return fmt.Sprintf("%.3f s", t.Seconds())
}
