package harness

import (
	"context"
	"fmt"
	"time"

	"tribune/linearizability"
)

// agree sends the requests of System.Agree to each node, after all clients are done. It uses an extra client.
func (r *run) agree() {
	if len(r.system.Agree) == 0 || r.answer.Broken != "" {
		return
	}
	time.Sleep(r.system.Settle)
	r.startClient(r.c.Clients+1, r.query)
	r.await(time.Duration(len(r.system.Agree)*len(r.system.Nodes)) * r.attempts())
}

// query sends each request to each node, and records the history index of the last attempt.
func (r *run) query(ctx context.Context, c *Client) {
	for _, request := range r.system.Agree {
		var last []int
		for _, node := range r.system.Nodes {
			for done, tries := false, 0; !done && tries < lastOperations; tries++ {
				time.Sleep(r.system.Every)
				c.At = node
				c.Operations++
				done = r.operate(ctx, c, request)
			}
			last = append(last, len(r.answer.History)-1)
		}
		r.answer.Agree = append(r.answer.Agree, last)
	}
}

// disagreements compares the responses of all nodes to each request of System.Agree.
func (r *Result) disagreements() (all []linearizability.Anomaly) {
	for _, ids := range r.agree {
		first := -1 // the first operation that succeeded
		for _, id := range ids {
			o := r.History[id]
			switch {
			case o.Outcome != linearizability.OK:
				all = append(all, linearizability.Anomaly{Kind: "a node does not answer in the end", At: o.Call, Ops: []int{id},
					Text: fmt.Sprintf("%s on %s: %s", request(o), o.ServedBy, o.Error)})
			case first < 0:
				first = id
			case o.Found != r.History[first].Found || o.Seen != r.History[first].Seen:
				one, other := excerpts(found(r.History[first]), found(o))
				all = append(all, linearizability.Anomaly{Kind: "the nodes disagree in the end", At: o.Call, Ops: []int{id, first},
					Text: fmt.Sprintf("%s returns %s on %s, and %s on %s", request(o), one, r.History[first].ServedBy, other,
						o.ServedBy)})
			}
		}
	}
	return all
}

// request describes an operation without its response.
func request(o linearizability.Op) string {
	text := string(o.Kind) + " " + o.Key
	if o.Value != "" {
		text += " " + o.Value
	}
	return text
}

// excerpts shortens two long responses to the text around their first difference.
func excerpts(a, b string) (string, string) {
	const before, limit = 20, 100 // characters
	x, y := []rune(a), []rune(b)
	same := 0
	for same < min(len(x), len(y)) && x[same] == y[same] {
		same++
	}
	cut := func(text []rune) string {
		if len(text) <= limit {
			return string(text)
		}
		from := max(0, same-before)
		to := min(len(text), from+limit)
		short := string(text[from:to])
		if from > 0 {
			short = "..." + short
		}
		if to < len(text) {
			short += "..."
		}
		return short
	}
	return cut(x), cut(y)
}
