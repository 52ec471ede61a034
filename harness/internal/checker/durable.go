package checker

import (
	"fmt"
	"slices"

	"tribune/internal/text"
	"tribune/linearizability"
)

// Durable checks that no read returns what no client has written, and that in none of the comparisons the nodes agree on a state
// that an acknowledged write has replaced. Responses.Anomalies checks that they agree.
//
// A comparison in which a node has not responded proves nothing: that node may be the primary, which the others have yet to follow.
func Durable(r EventualRun, comparisons ...Responses) []linearizability.Anomaly {
	all := r.unwrittenValues()
	for _, byNode := range slices.Concat(comparisons...) {
		if !agreeOnKey(byNode) {
			continue
		}
		read := byNode[0] // the earliest
		write, isLost := r.before(read).replacing(read)
		if !isLost {
			continue
		}
		details := fmt.Sprintf("%s acknowledged %s of client %d at %.3f s, but at %.3f s, after the faults, %s returns %s on all nodes",
			write.ServedBy, text.Shorten(DescribeRequest(write)), write.Client, write.Return.Seconds(),
			read.Call.Seconds(), DescribeRequest(read), text.Shorten(DescribeResponse(read)))
		all = append(all, linearizability.Anomaly{ // the reads of the first comparison are not in the history
			Kind: linearizability.LostWrite, Key: read.Key, Ops: []int{write.ID}, At: read.Call,
			Text: details + SettleHint, MayBeLate: true,
		})
	}
	return all
}

// before returns the run with only those operations on the key of a read that have begun before its response.
func (r EventualRun) before(read linearizability.Op) EventualRun {
	r.History = slices.DeleteFunc(slices.Clone(r.History), func(o linearizability.Op) bool {
		return o.Key != read.Key || o.Call > read.Return
	})
	return r
}

// replacing returns the last write that was acknowledged before a read, if that write has begun only after the state that the read
// shows was stored. The history must have no other keys.
func (r EventualRun) replacing(read linearizability.Op) (last linearizability.Op, found bool) {
	stored, isKnown := r.storedBy(read)
	isInitial := !read.Found && !slices.ContainsFunc(r.History, mayDelete)
	if !isKnown && !isInitial {
		return last, false
	}
	for _, o := range r.History {
		isLater := isInitial || o.Call > stored
		if hasWritten(o) && isLater && o.Return < read.Call {
			last, found = o, true
		}
	}
	return last, found
}

// mayDelete reports whether an operation has deleted its key, or may have.
func mayDelete(o linearizability.Op) bool {
	isDeletion := o.Kind == linearizability.Delete || o.Kind == linearizability.DeleteCAS
	return isDeletion && (hasWritten(o) || o.Outcome == linearizability.Unknown)
}
