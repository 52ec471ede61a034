package checker

import (
	"testing"
	"time"

	"tribune/linearizability"
)

func TestHistoryShowsWhichNodeLags(t *testing.T) {
	read := func(node, seen string, second time.Duration) linearizability.Op {
		return linearizability.Op{Kind: linearizability.Get, Key: "x", ServedBy: node, Found: seen != "", Seen: seen,
			Outcome: linearizability.OK, Call: second * time.Second, Return: second * time.Second}
	}
	for _, c := range []struct {
		history []linearizability.Op
		onB     string
		want    string
	}{
		{[]linearizability.Op{read("a", "2", 1)}, "2", "; b lags: a gave that response at 1.000 s"},
		{[]linearizability.Op{read("b", "1", 2)}, "2", "; a lags: b gave that response at 2.000 s"},
		{[]linearizability.Op{read("a", "2", 1), read("b", "1", 2)}, "2", ""}, // they applied the writes in different orders
		{[]linearizability.Op{read("b", "2", 1)}, "2", ""},
		{[]linearizability.Op{read("a", "", 1)}, "", ""},
	} {
		_, got := classifyDifference(read("a", "1", 8), read("b", c.onB, 9), c.history)
		if got != c.want {
			t.Errorf("classifyDifference(1 on a, %q on b, %+v) = %q, want %q", c.onB, c.history, got, c.want)
		}
	}
}
