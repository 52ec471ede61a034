package harness

import (
	"regexp"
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

func TestBriefReplayHasTheRoleLines(t *testing.T) {
	r := Result{agents: []string{"tribune1"}, roleLines: []*regexp.Regexp{regexp.MustCompile("elected|resigned")}}
	events := []trace.Event{
		{Kind: trace.Log, Node: "a", Text: "a is elected"},
		{Kind: trace.Log, Node: "tribune1", Text: "tribune1 is elected"},
		{Kind: trace.Log, Node: "a", Text: "a works"},
		{Kind: trace.Log, Node: "a", Text: "a has resigned"},
	}
	var got []string
	for _, e := range r.relevant(events) {
		got = append(got, e.Text)
	}
	if want := []string{"a is elected", "a has resigned"}; !slices.Equal(got, want) {
		t.Errorf("relevant() = %q, want %q", got, want)
	}
}
