package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

var nodes = []string{"a", "b", "c", "d"}

func systems() harness.Systems {
	return harness.Systems{"members": {
		Nodes: nodes,
		Main: func(node string) sim.Main {
			return sim.Main{Func: main, Args: []string{"-name", node, "-peers", strings.Join(nodes, ",")}}
		},
		Workload: harness.HTTP{Port: 8080},
		Generate: func(*harness.Client) linearizability.Op {
			return linearizability.Op{Kind: linearizability.Get, Key: "members"}
		},
		Settle:    time.Minute,
		Anomalies: checkMembers,
	}}
}

// checkMembers reports the reads in the last two seconds of the history that returned an incomplete member list. By
// then, the faults have been over for about a minute (Settle).
func checkMembers(history []linearizability.Op) (anomalies []linearizability.Anomaly) {
	cutoff := history[len(history)-1].Call - 2*time.Second
	for i, o := range history {
		if o.Call > cutoff && o.Outcome == linearizability.OK && o.Seen != strings.Join(nodes, ",") {
			anomalies = append(anomalies, linearizability.Anomaly{Kind: "members are missing",
				Text: fmt.Sprintf("%s sees %s", o.ServedBy, o.Seen), Ops: []int{i}})
		}
	}
	return anomalies
}

func TestLongMemberListsConvergeAfterFaults(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	systems().Test(t, "members", harness.Search{Last: 3})
}
