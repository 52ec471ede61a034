package workload

import (
	"testing"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload/meter"
	"tribune/sim/nemesis"
)

func TestExplainsFailure(t *testing.T) {
	s := spec.Defaults()
	s.Agent.RaftMultiplier = 1
	failure := meter.FalseFailure{At: minute, Member: "a1"}
	for _, c := range []struct {
		effects nemesis.Effects
		node    string
		until   time.Duration // the fault lasts for a second
		want    bool
	}{
		{nemesis.LosesMessages, "a2", 55 * second, true},
		{nemesis.LosesMessages, "a1", 30 * second, false},
		{nemesis.LosesMessages, "a1", 70 * second, false},
		{nemesis.EndsProcess, "s1", 55 * second, true},
		{nemesis.EndsProcess, "a1", 55 * second, false},
		{nemesis.DeniesDescriptors, "a1", 55 * second, true},
		{nemesis.PausesProcess, "a2", 55 * second, false},
		{nemesis.SetsClock, "s1", 55 * second, false},
		{nemesis.EndsProcess | nemesis.ReplacesDisk, "a1", 10 * second, true},
	} {
		f := nemesis.FaultRecord{At: c.until - second, Until: c.until, Effects: c.effects, Nodes: []string{c.node}}
		if got := explainsFailure(s, f, failure); got != c.want {
			t.Errorf("explainsFailure(%+v, %+v) = %t, want %t", f, failure, got, c.want)
		}
	}
}

func falseFailureCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"no false failure": func(r *run) { checkFalseFailures(r.Env, []meter.FalseFailure{{At: second, Member: "a1"}}) },
	}
}
