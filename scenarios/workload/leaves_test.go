package workload

import (
	"testing"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload/meter"
	"tribune/sim/nemesis"
)

func TestOnlyAgentsLeft(t *testing.T) {
	for _, c := range []struct {
		fault            nemesis.FaultRecord
		leaveOnTerminate bool
		want             bool
	}{
		{nemesis.FaultRecord{Kind: "leave", Nodes: []string{"a1", "a2"}}, false, true},
		{nemesis.FaultRecord{Kind: "leave", Nodes: []string{"a1", "s1"}}, false, false},
		{nemesis.FaultRecord{Kind: "restart", Nodes: []string{"a1"}}, true, true},
		{nemesis.FaultRecord{Kind: "restart", Nodes: []string{"a1"}}, false, false},
		{nemesis.FaultRecord{Kind: "loss"}, false, false},
		{nemesis.FaultRecord{Kind: "loss", At: 2 * minute}, false, true},
	} {
		s := spec.Defaults()
		s.Topology.Agents = 2
		s.Agent.LeaveOnTerminate = c.leaveOnTerminate
		if got := onlyAgentsLeft(s, []nemesis.FaultRecord{c.fault}, minute); got != c.want {
			t.Errorf("onlyAgentsLeft(%+v, %v) with leave_on_terminate: %t = %t, want %t",
				c.fault, minute, c.leaveOnTerminate, got, c.want)
		}
	}
}

func leaveCanaries() map[string]func(*run) {
	lapses := []meter.Lapse{{At: second, Member: "a1"}}
	return map[string]func(*run){
		"removal after a leave": func(r *run) { checkLeaves(r.Env, lapses, nil) },
		"return after a leave":  func(r *run) { checkLeaves(r.Env, nil, lapses) },
	}
}
