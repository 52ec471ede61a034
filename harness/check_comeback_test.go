package harness

import (
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/sim/exercise"
)

func TestTimeoutsDuringAnOutageBlameNoNode(t *testing.T) {
	s := System{Every: 100 * time.Millisecond, Timeout: time.Second}
	// Each letter is the operation of one second: a success at node a, or a timeout at node b.
	for timeline, want := range map[string]int{"ababa": 1, "bbbba": 0, "abbbba": 0} {
		r := Result{observed: observations{Health: []health{{Node: "a"}, {Node: "b"}}}}
		for i, node := range timeline {
			call := time.Duration(i) * time.Second
			o := linearizability.Op{ServedBy: string(node), Call: call, Return: call, Outcome: linearizability.OK}
			if node == 'b' {
				o.Return += s.Timeout
				o.Outcome = linearizability.Unknown
			}
			r.History = append(r.History, o)
		}
		r.comeback(s).addNodeGaps(&r.Exercised, never)
		if got := r.Exercised.Gaps; len(got) != want {
			t.Errorf("addNodeGaps(%s): gaps = %v, want %d", timeline, got, want)
		}
	}
}

func TestOnlyANodeThatServedBesideOthersMustRecover(t *testing.T) {
	s := System{Every: time.Second, Timeout: time.Second, Settle: 3 * time.Second}
	// Each letter is the operation of one second: a success at node a or b, or a failure at b (x). The faults end at |.
	for timeline, want := range map[string]int{
		"bababababababa|xaxax": 1,
		"bababababababa|xaaax": 0, // too few failures
		"bababababababa|xxxaa": 0, // nobody has asked b after Settle
		"bababababababa|xxxxb": 0,
		"bbbbaaaabbbb|xaxax":   0, // b may be a former leader
	} {
		r := Result{Healed: time.Duration(strings.Index(timeline, "|")) * time.Second}
		r.observed.Health = []health{{Node: "a"}, {Node: "b"}}
		r.Case.Clients = 1
		for i, letter := range strings.ReplaceAll(timeline, "|", "") {
			call := time.Duration(i) * time.Second
			o := linearizability.Op{ServedBy: string(letter), Call: call, Return: call, Outcome: linearizability.OK}
			if letter == 'x' {
				o.ServedBy, o.Outcome = "b", linearizability.Unknown
			}
			r.History = append(r.History, o)
		}
		r.comeback(s).addNodeGaps(&r.Exercised, r.Healed+s.Settle)
		if got := r.Exercised.Texts(exercise.Failure); len(got) != want {
			t.Errorf("addNodeGaps(%s): failures = %q, want %d", timeline, got, want)
		}
	}
}
