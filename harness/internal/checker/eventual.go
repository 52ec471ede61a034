package checker

import (
	"fmt"
	"time"

	"tribune/internal/text"
	"tribune/linearizability"
)

// An EventualRun is a run of a key/value store whose nodes need only converge.
type EventualRun struct {
	History   []linearizability.Op
	Generated []linearizability.Op // the operations of History without those of AtEnd
	AtEnd     Responses            // of the final comparison of the nodes
	Healed    time.Duration        // when the faults ended
	// HasCluster is set if the nodes follow a Tribune cluster, which orders their writes.
	HasCluster bool
}

// Eventual checks that the nodes do not converge on something that no client has written or, with a cluster, on an old value.
// Responses.Anomalies checks that they converge.
func Eventual(r EventualRun) []linearizability.Anomaly {
	anomalies := append(r.unwrittenValues(), r.missingKeys()...)
	if r.HasCluster {
		anomalies = append(anomalies, r.outdatedValues()...)
	}
	return anomalies
}

// unwrittenValues finds the reads of a value that no write to their key can have stored by then.
func (r EventualRun) unwrittenValues() (all []linearizability.Anomaly) {
	type entry struct{ key, value string }
	writes := map[entry]linearizability.Op{}
	for _, o := range r.History {
		if o.Kind != linearizability.Get && o.Outcome != linearizability.Failed {
			writes[entry{o.Key, o.Value}] = o
		}
	}
	for _, o := range r.History {
		if o.Kind != linearizability.Get || o.Outcome != linearizability.OK || !o.Found {
			continue
		}
		if w, ok := writes[entry{o.Key, o.Seen}]; !ok || w.Call > o.Return {
			all = append(all, linearizability.Anomaly{Kind: linearizability.NeverWritten, Key: o.Key, Ops: []int{o.ID},
				Text: fmt.Sprintf("client %d read %s=%s at %.3f s from %s; no client had written that value to the key",
					o.Client, o.Key, text.Shorten(o.Seen), o.Call.Seconds(), o.ServedBy)})
		}
	}
	return all
}

// missingKeys finds the keys that do not exist in the final comparison of the nodes, although a write of them was
// acknowledged after the faults, and no client deleted them. Any written value may win, since conflicts are often
// resolved by clocks.
func (r EventualRun) missingKeys() (all []linearizability.Anomaly) {
	last, deleted := map[string]linearizability.Op{}, map[string]bool{}
	for _, o := range r.History {
		switch o.Kind {
		case linearizability.Put:
			if o.Outcome == linearizability.OK && o.Call >= r.Healed {
				last[o.Key] = o
			}
		case linearizability.Delete, linearizability.DeleteCAS:
			deleted[o.Key] = true
		}
	}
	for _, byNode := range r.AtEnd {
		var miss *linearizability.Op
		found := false
		for _, o := range byNode {
			if found = found || o.Found; o.Outcome == linearizability.OK {
				miss = &o
			}
		}
		if miss == nil || found || deleted[miss.Key] {
			continue
		}
		if w, ok := last[miss.Key]; ok {
			all = append(all, linearizability.Anomaly{Kind: linearizability.LostWrite, Key: w.Key, Ops: []int{miss.ID, w.ID},
				Text: fmt.Sprintf("no node has %s at %.3f s; %s acknowledged %s at %.3f s, after the faults", w.Key,
					miss.Call.Seconds(), w.ServedBy, w.Value, w.Return.Seconds())})
		}
	}
	return all
}

// outdatedValues finds the keys on which the nodes agree in the final comparison, although a write after the faults has
// replaced that state. Nodes that follow a cluster can all stop at the same value. And a cluster, unlike replicas that resolve
// conflicts by clocks, applies writes that do not overlap in their order.
func (r EventualRun) outdatedValues() (all []linearizability.Anomaly) {
	for _, byNode := range r.AtEnd.Successes() {
		if !agreeOnKey(byNode) {
			continue
		}
		read := byNode[0]
		stored, isKnown := r.storedBy(read)
		last, isWritten := r.lastWriteAfterFaults(read.Key)
		if !isKnown || !isWritten || last.Call <= stored {
			continue
		}
		details := fmt.Sprintf("at %.3f s %s returns %s on all nodes, which is the state of %.3f s; "+
			"%s was acknowledged at %.3f s, after the faults",
			read.Call.Seconds(), DescribeRequest(read), text.Shorten(DescribeResponse(read)), stored.Seconds(),
			text.Shorten(DescribeRequest(last)), last.Return.Seconds())
		all = append(all, linearizability.Anomaly{
			Kind: linearizability.StaleRead, Key: read.Key, Ops: []int{read.ID, last.ID},
			Text: details + SettleHint, MayBeLate: true,
		})
	}
	return all
}

// lastWriteAfterFaults returns the write of a key that began last, among those after the faults that have taken effect.
func (r EventualRun) lastWriteAfterFaults(key string) (last linearizability.Op, found bool) {
	for _, o := range r.Generated {
		if o.Key == key && hasWritten(o) && o.Call >= max(r.Healed, last.Call) {
			last, found = o, true
		}
	}
	return last, found
}

// hasWritten reports whether the response to an operation says that it has written or deleted its key.
func hasWritten(o linearizability.Op) bool {
	isUnconditional := o.Kind == linearizability.Put || o.Kind == linearizability.Delete
	isConditional := o.Kind == linearizability.CAS || o.Kind == linearizability.DeleteCAS
	return o.Outcome == linearizability.OK && (isUnconditional || isConditional && o.Done)
}

// storedBy returns a time by which the write that a read has seen had taken effect. A write without a response may do so at
// any later time, so only a read of its value gives such a bound.
func (r EventualRun) storedBy(read linearizability.Op) (at time.Duration, isKnown bool) {
	if !read.Found {
		return r.deletedBy(read.Key)
	}
	at = read.Return
	for _, o := range r.History {
		if o.Key != read.Key {
			continue
		}
		writesValue := o.Kind != linearizability.Get && o.Value == read.Seen
		if hasShown(o, read.Seen) {
			at = min(at, o.Return)
		}
		isKnown = isKnown || writesValue && o.Outcome != linearizability.Failed // unwrittenValues reports other values
	}
	return at, isKnown
}

// deletedBy returns the time by which all deletions of a key had taken effect. It is unknown if one of them got no response,
// and if there is none: missingKeys reports such keys.
func (r EventualRun) deletedBy(key string) (at time.Duration, isKnown bool) {
	for _, o := range r.History {
		isDeletion := o.Kind == linearizability.Delete || o.Kind == linearizability.DeleteCAS
		switch {
		case o.Key != key || !isDeletion:
		case o.Outcome == linearizability.Unknown:
			return 0, false
		case hasWritten(o):
			at, isKnown = max(at, o.Return), true
		}
	}
	return at, isKnown
}
