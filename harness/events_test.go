package harness

import (
	"slices"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/sim/trace"
)

func TestBriefReplayHasTheLogOfAnEarlyOperation(t *testing.T) {
	r := Result{
		Problem: "a duplicate",
		History: []linearizability.Op{
			{ServedBy: "a", Call: 1 * time.Second, Return: 3 * time.Second},
			{ServedBy: "b", Call: 50 * time.Second, Return: 51 * time.Second},
		},
		Anomalies: []linearizability.Anomaly{{Ops: []int{1, 0}}},
	}
	events := []trace.Event{
		{Kind: trace.Log, At: 2 * time.Second, Node: "a", Text: "the cause"},
		{Kind: trace.Log, At: 2 * time.Second, Node: "b", Text: "another node"},
		{Kind: trace.Log, At: 4 * time.Second, Node: "a", Text: "afterwards"},
	}
	want := []string{"the cause"}
	for range maxContext {
		events = append(events, trace.Event{Kind: trace.Log, At: 40 * time.Second, Node: "b", Text: "late"})
		want = append(want, "late")
	}
	var got []string
	for _, e := range r.relevant(events) {
		got = append(got, e.Text)
	}
	if !slices.Equal(got, want) {
		t.Errorf("relevant() = %q, want %q", got, want)
	}
}
