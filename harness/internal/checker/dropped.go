package checker

import (
	"fmt"
	"slices"
	"time"

	"tribune/internal/text"
	"tribune/linearizability"
)

// DroppedWrites finds the keys whose final value a node has known, before it acknowledged another write of the key. Replicas may
// let a later write lose to an earlier one that its node has not seen, but this node had seen it.
//
// Only operations after the faults count, since a node may forget in a crash. So does a process that fails: ends has the time at
// which the last such process of each node has ended.
func DroppedWrites(r EventualRun, ends map[string]time.Duration) (all []linearizability.Anomaly) {
	for _, byNode := range r.AtEnd.Successes() {
		if !agreeOnKey(byNode) || !byNode[0].Found { // a deletion on another node may explain a missing key
			continue
		}
		for _, final := range byNode {
			known, write, found := r.droppedBy(final, max(r.Healed, ends[final.ServedBy]))
			if !found {
				continue
			}
			details := fmt.Sprintf("%s acknowledged %s of client %d at %.3f s, but at %.3f s all nodes return %s; "+
				"%s had that older value at %.3f s, after the faults",
				final.ServedBy, text.Shorten(DescribeRequest(write)), write.Client, write.Return.Seconds(),
				final.Call.Seconds(), text.Shorten(final.Seen), final.ServedBy, known.Return.Seconds())
			all = append(all, linearizability.Anomaly{
				Kind: linearizability.LostWrite, Key: final.Key, Ops: []int{final.ID, write.ID, known.ID},
				Text: details + SettleHint, MayBeLate: true,
			})
			break
		}
	}
	return all
}

// agreeOnKey reports whether the responses of the nodes are the same successful read.
func agreeOnKey(byNode []linearizability.Op) bool {
	return len(byNode) > 0 && byNode[0].Kind == linearizability.Get && Responses{byNode}.Agree()
}

// droppedBy returns the first operation from a time on in which the node of a final read has shown that read's value, and a
// write of the key that the node has acknowledged afterwards.
func (r EventualRun) droppedBy(final linearizability.Op, from time.Duration) (known, write linearizability.Op, found bool) {
	ops := slices.DeleteFunc(slices.Clone(r.Generated), func(o linearizability.Op) bool {
		return o.Key != final.Key || o.ServedBy != final.ServedBy || o.Call < from
	})
	i := slices.IndexFunc(ops, func(o linearizability.Op) bool { return hasShown(o, final.Seen) })
	if i < 0 {
		return known, write, false
	}
	known = ops[i]
	for _, o := range ops {
		isOther := o.Value != final.Seen
		if hasWritten(o) && isOther && o.Call > known.Return {
			return known, o, true
		}
	}
	return known, write, false
}

// hasShown reports whether an operation has read a value, or has successfully written it.
func hasShown(o linearizability.Op, value string) bool {
	if o.Kind == linearizability.Get {
		return o.Outcome == linearizability.OK && o.Found && o.Seen == value
	}
	return hasWritten(o) && o.Value == value
}
