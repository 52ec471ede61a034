package verdict

import (
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/outage"
	"tribune/scenarios/spec"
)

// TestOnlyWritesWithinALossMayBeLost writes "a" at 1 s and "b" at 3 s, and reads at 9 s.
func TestOnlyWritesWithinALossMayBeLost(t *testing.T) {
	op := func(kind linearizability.Kind, value string, at time.Duration) linearizability.Op {
		o := linearizability.Op{
			ID: int(at / second), Client: 1, Key: "x", Kind: kind, Outcome: linearizability.OK, Call: at, Return: at + second/2,
		}
		if kind == linearizability.Get {
			o.Mode, o.Seen, o.Found = "consistent", value, value != ""
		} else {
			o.Value = value
		}
		return o
	}
	for _, c := range []struct {
		losses []outage.Span
		read   string
		want   string
	}{
		{nil, "a", spec.Violated},
		{[]outage.Span{{From: 2 * second, To: 5 * second}}, "a", spec.Holds},
		{[]outage.Span{{From: 2 * second, To: 5 * second}}, "b", spec.Holds},
		{[]outage.Span{{From: 2 * second, To: 5 * second}}, "", spec.Violated},
		{[]outage.Span{{From: 4 * second, To: 5 * second}}, "a", spec.Violated},
	} {
		r := Result{Losses: c.losses, History: []linearizability.Op{
			op(linearizability.Put, "a", second), op(linearizability.Put, "b", 3*second), op(linearizability.Get, c.read, 9*second),
		}}
		r.linearizable(spec.Holds)
		if got := r.Verdicts[0].Got; got != c.want {
			t.Errorf("with the losses %v and a last read of %q, linearizable is %s, want %s", c.losses, c.read, got, c.want)
		}
	}
}
