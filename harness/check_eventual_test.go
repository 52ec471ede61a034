package harness

import (
	"fmt"
	"testing"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// The faults end at 10 s. Each operation is on the key x, and takes a second. No node serves two that follow each other.
func TestEventualWithOutdatedValues(t *testing.T) {
	type ops = []linearizability.Op
	op := func(at time.Duration, kind linearizability.Kind, value string) linearizability.Op {
		return linearizability.Op{Client: 1, Kind: kind, Key: "x", Value: value, Outcome: linearizability.OK,
			ServedBy: fmt.Sprint("node", int(at)), Call: at * time.Second, Return: (at + 1) * time.Second}
	}
	put := func(at time.Duration, value string) linearizability.Op { return op(at, linearizability.Put, value) }
	del := func(at time.Duration) linearizability.Op { return op(at, linearizability.Delete, "") }
	get := func(at time.Duration, seen string) linearizability.Op {
		o := op(at, linearizability.Get, "")
		o.Seen, o.Found = seen, seen != ""
		return o
	}
	unanswered := func(o linearizability.Op) linearizability.Op {
		o.Outcome = linearizability.Unknown
		return o
	}
	applied := op(12, linearizability.CAS, "new")
	applied.Done = true
	old, missing := ops{get(30, "old"), get(31, "old")}, ops{get(30, ""), get(31, "")}

	for name, c := range map[string]struct {
		history, atEnd ops
		want           string // the kind of the problem, with a cluster
	}{
		"the last value":            {ops{put(1, "new"), put(12, "old")}, old, ""},
		"overwritten":               {ops{put(1, "old"), put(12, "new")}, old, KindStaleRead},
		"both after the faults":     {ops{put(11, "old"), put(13, "new")}, old, KindStaleRead},
		"overwritten by a CAS":      {ops{put(1, "old"), applied}, old, KindStaleRead},
		"a refused CAS":             {ops{put(1, "old"), op(12, linearizability.CAS, "new")}, old, ""},
		"overwritten in the faults": {ops{put(1, "old"), put(5, "new")}, old, ""},
		"concurrent writes":         {ops{put(12, "old"), put(12, "new")}, old, ""},
		"perhaps overwritten":       {ops{put(1, "old"), unanswered(put(12, "new"))}, old, ""},
		"a write may come late":     {ops{unanswered(put(1, "old")), put(12, "new")}, old, ""},
		"a read shows that it came": {ops{unanswered(put(1, "old")), get(3, "old"), put(12, "new")}, old, KindStaleRead},
		"deleted":                   {ops{put(1, "old"), del(12)}, old, KindStaleRead},
		"deleted last":              {ops{put(12, "new"), del(14)}, missing, ""},
		"written after a deletion":  {ops{del(1), put(12, "new")}, missing, KindStaleRead},
		"a deletion may come late":  {ops{del(1), unanswered(del(3)), put(12, "new")}, missing, ""},
		"a node is down":            {ops{put(1, "old"), put(12, "new")}, ops{unanswered(get(30, "")), get(31, "old")}, KindStaleRead},
		"the nodes disagree":        {ops{put(1, "old"), put(12, "new")}, ops{get(30, "old"), get(31, "new")}, ""}, // see disagreements
	} {
		for _, hasCluster := range []bool{true, false} {
			var r Result
			r.Case.Clients = 1
			r.Healed = 10 * time.Second
			for _, o := range append(c.history, c.atEnd...) {
				o.ID = len(r.History)
				r.History = append(r.History, o)
			}
			r.observed.AtEnd = checker.Responses{r.History[len(c.history):]}
			s, want := System{}, ""
			if hasCluster {
				s.cluster.servers = []string{"tribune1"}
				want = c.want
			}
			err := r.checkEventual(s)
			got := ""
			for _, p := range r.Problems {
				got += p.Kind
			}
			if err != nil || got != want {
				t.Errorf("%s (cluster: %t): checkEventual() = %v, with the problems %+v; want the kind %q (empty: none)",
					name, hasCluster, err, r.Problems, want)
			}
		}
	}
}
