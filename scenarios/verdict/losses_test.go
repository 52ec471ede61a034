package verdict

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict/outage"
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

// TestLossLeavesFewUnknownWrites has a loss with 300 writes, after which a client reads the value of one of them.
func TestLossLeavesFewUnknownWrites(t *testing.T) {
	kinds := []linearizability.Kind{linearizability.Put, linearizability.CAS, linearizability.Delete}
	r := Result{Losses: []outage.Span{{From: 0, To: 400 * second}}}
	for i := range 300 {
		at := time.Duration(i) * second
		r.History = append(r.History, linearizability.Op{
			ID: i, Key: "x", Kind: kinds[i%len(kinds)], Value: fmt.Sprint("v", i), Index: uint64(i),
			Outcome: linearizability.OK, Done: true, Call: at, Return: at + second/2,
		})
	}
	r.History = append(r.History, linearizability.Op{
		ID: 300, Key: "x", Kind: linearizability.Get, Mode: "consistent", Found: true, Seen: "v100",
		Outcome: linearizability.OK, Call: 500 * second, Return: 501 * second,
	})

	var got []int
	for _, o := range r.keptHistory() {
		got = append(got, o.ID)
	}
	if want := []int{0, 2, 100, 300}; !slices.Equal(got, want) {
		t.Fatalf("keptHistory() has the operations %v, want %v: the first put and delete, the write that is read, and the read", got, want)
	}
	r.linearizable(spec.Holds)
	if got := r.Verdicts[0].Got; got != spec.Holds {
		t.Errorf("linearizable is %s, want %s", got, spec.Holds)
	}
}

func TestOnlyConfirmedReadsCountAfterALoss(t *testing.T) {
	for _, leaseReads := range []bool{false, true} {
		s := spec.Defaults()
		s.Agent.LeaseReads = leaseReads
		r := Result{Losses: []outage.Span{{From: second, To: 2 * second}}, History: []linearizability.Op{
			{Key: "x", Kind: linearizability.Get, Mode: "default", Outcome: linearizability.OK, Call: 3 * second, Return: 4 * second},
		}}
		r.CheckScenario(s)
		if isKept := len(r.keptHistory()) == 1; isKept == leaseReads {
			t.Errorf("with lease_reads %t, keptHistory() has a default read after a loss: %t, want %t", leaseReads, isKept, !leaseReads)
		}
	}
}
