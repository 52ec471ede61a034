package harness

import (
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/sim/nemesis"
)

func TestOutageBetweenFaults(t *testing.T) {
	const s = time.Second
	for _, test := range []struct {
		name        string
		from, until time.Duration // of the failures
		every       time.Duration // of the operations
		fault       time.Duration // the time of a brief fault; 0 for none
		allow       Allow
		want        bool
	}{
		{name: "two minutes", from: 10 * s, until: 130 * s, every: s, want: true},
		{name: "a fault before", from: 10 * s, until: 130 * s, every: s, fault: 5 * s, want: true},
		{name: "a restart ends it", from: 10 * s, until: 130 * s, every: s, fault: 129 * s, want: true},
		{name: "within Settle and a minute", from: 10 * s, until: 75 * s, every: s},
		{name: "too few operations", from: 10 * s, until: 130 * s, every: 10 * s},
		{name: "a fault begins it", from: 10 * s, until: 130 * s, every: s, fault: 9500 * time.Millisecond},
		{name: "a fault meanwhile", from: 10 * s, until: 130 * s, every: s, fault: 30 * s},
		{name: "it has not worked before", from: 0, until: 130 * s, every: s},
		{name: "allowed", from: 10 * s, until: 130 * s, every: s, allow: Allow{Failing: []string{"put"}}},
	} {
		r := Result{Healed: 200 * s}
		for at := time.Duration(0); at < r.Healed; at += test.every {
			o := linearizability.Op{Kind: linearizability.Put, Call: at, Return: at, Outcome: linearizability.OK}
			if at >= test.from && at < test.until {
				o.Outcome = linearizability.Unknown
			}
			r.History = append(r.History, o)
		}
		if test.fault > 0 {
			r.Faults = []nemesis.FaultRecord{{At: test.fault, Until: test.fault + time.Millisecond}}
		}
		r.checkOutages(System{Nodes: []string{"a"}, Settle: 10 * s, Allow: test.allow})
		if got := r.fails(); got != test.want {
			t.Errorf("%s: checkOutages() adds %v, want a problem: %t", test.name, r.Problems, test.want)
		}
	}
}
