package checker

import (
	"fmt"
	"slices"
	"time"

	"tribune/linearizability"
)

// The kind of a difference between nodes consists of what differs, and of the comparison that shows it.
const (
	NodesDisagree = "the nodes disagree"
	NodesDiverged = "the nodes have diverged"
	NodeLags      = "a node lags"
	NoResponse    = "a node does not respond"

	AfterTheFaults = " after the faults"
	InTheEnd       = " in the end"
)

// Responses are the result of one comparison of the nodes: the final attempt of each request, indexed by request and then by node.
type Responses [][]linearizability.Op

// Agree reports whether all nodes have given the same successful response to each request.
func (rs Responses) Agree() bool { return len(rs.Anomalies("", nil)) == 0 }

// Anomalies compares the responses of all nodes to each request. It appends suffix to the kind of each anomaly.
// history, which may be nil, helps to explain a difference.
func (rs Responses) Anomalies(suffix string, history []linearizability.Op) (list []linearizability.Anomaly) {
	for _, ops := range rs {
		var first *linearizability.Op // the first successful response
		for _, o := range ops {
			switch {
			case o.Outcome != linearizability.OK:
				list = append(list, linearizability.Anomaly{
					Kind: linearizability.AnomalyKind(NoResponse + suffix),
					At:   o.Call, Ops: []int{o.ID},
					Text: fmt.Sprintf("%s on %s: %s", DescribeRequest(o), o.ServedBy, o.Error) + SettleHint,

					MayBeLate: true,
				})
			case first == nil:
				first = &o
			case o.Found != first.Found || o.Seen != first.Seen:
				a, b := excerpts(DescribeResponse(*first), DescribeResponse(o))
				kind, reason := classifyDifference(*first, o, history)
				mayYetAgree := kind != NodesDiverged
				if mayYetAgree {
					reason += SettleHint
				}
				list = append(list, linearizability.Anomaly{
					Kind: linearizability.AnomalyKind(kind + suffix),
					At:   o.Call, Ops: []int{o.ID, first.ID},
					Text: fmt.Sprintf("%s returns %s on %s, and %s on %s%s",
						DescribeRequest(o), a, first.ServedBy, b, o.ServedBy, reason),

					MayBeLate: mayYetAgree,
				})
			}
		}
	}
	return list
}

// classifyDifference tells a node that lags from one that has diverged, as far as two different responses and the history
// show that. It returns the kind of the anomaly, and a clause with the reason or "".
func classifyDifference(a, b linearizability.Op, history []linearizability.Op) (kind, reason string) {
	if a.SeenAt > b.SeenAt {
		a, b = b, a
	}
	switch {
	case a.SeenAt > 0 && a.SeenAt == b.SeenAt:
		return NodesDiverged, fmt.Sprintf(", both at version %d", a.SeenAt)
	case a.SeenAt > 0:
		return NodeLags, fmt.Sprintf("; %s is at version %d, and %s at %d", a.ServedBy, a.SeenAt, b.ServedBy, b.SeenAt)
	}
	// Without versions, a node lags if the other one has had its state, but not the other way round.
	lagging, ahead := a, b
	at, passed := lastReturned(a, b, history)
	otherAt, otherPassed := lastReturned(b, a, history)
	if passed == otherPassed {
		return NodesDisagree, ""
	}
	if otherPassed {
		lagging, ahead, at = b, a, otherAt
	}
	return NodesDisagree, fmt.Sprintf("; %s lags: %s gave that response at %.3f s", lagging.ServedBy, ahead.ServedBy, at.Seconds())
}

// lastReturned returns when the node that served other last gave the response of o, before it served other.
func lastReturned(o, other linearizability.Op, history []linearizability.Op) (at time.Duration, found bool) {
	for _, h := range slices.Backward(history) {
		earlier := h.Outcome == linearizability.OK && h.ServedBy == other.ServedBy && h.Return < other.Call
		sameRequest := h.Kind == o.Kind && h.Key == o.Key && h.Value == o.Value
		// A node that once lacked a key says nothing about why the other one lacks it now: it may have deleted the key.
		if earlier && sameRequest && o.Seen != "" && h.Found == o.Found && h.Seen == o.Seen {
			return h.Return, true
		}
	}
	return 0, false
}

// Successes returns rs without the failed responses.
func (rs Responses) Successes() Responses {
	return rs.without(func(o linearizability.Op) bool { return o.Outcome != linearizability.OK })
}

// WithoutFailuresOf returns rs without the failed responses of some nodes.
func (rs Responses) WithoutFailuresOf(nodes []string) Responses {
	return rs.without(func(o linearizability.Op) bool {
		return o.Outcome != linearizability.OK && slices.Contains(nodes, o.ServedBy)
	})
}

func (rs Responses) without(drop func(linearizability.Op) bool) (rest Responses) {
	for _, ops := range rs {
		rest = append(rest, slices.DeleteFunc(slices.Clone(ops), drop))
	}
	return rest
}

// Unresponsive returns a node that did not respond successfully, or "".
func (rs Responses) Unresponsive() string {
	for _, o := range slices.Concat(rs...) {
		if o.Outcome != linearizability.OK {
			return o.ServedBy
		}
	}
	return ""
}
