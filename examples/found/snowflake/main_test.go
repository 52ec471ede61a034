package main

import (
	"fmt"
	"testing"
	"time"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	s := client.Independent([]string{"a"}, func(string) sim.Main { return sim.Main{Func: main} })
	s.Generate = func(*harness.Client) linearizability.Op {
		return linearizability.Op{Kind: linearizability.Get, Key: "number"}
	}
	s.Every, s.Duration = 10*time.Millisecond, 10*time.Second
	s.Faults = nemesis.Mix{Kinds: []string{"clock-jump", "clock-drift"}}
	s.Anomalies = duplicates
	return harness.Systems{"snowflake": s}
}

// duplicates finds IDs that were generated twice.
func duplicates(history []linearizability.Op) (anomalies []linearizability.Anomaly) {
	previous := map[string]int{}
	for i, o := range history {
		if o.Outcome != linearizability.OK {
			continue
		}
		if j, ok := previous[o.Seen]; ok {
			text := fmt.Sprintf("%s at %.3f s and at %.3f s", o.Seen, history[j].Return.Seconds(), o.Return.Seconds())
			anomalies = append(anomalies, linearizability.Anomaly{
				Kind: "an ID is issued twice", Text: text, Ops: []int{j, i},
			})
		}
		previous[o.Seen] = i
	}
	return anomalies
}

func TestBug(t *testing.T) { client.Finds(t, systems(), "snowflake") }
