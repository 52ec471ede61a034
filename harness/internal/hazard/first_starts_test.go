package hazard

import (
	"slices"
	"testing"
	"time"

	"tribune/sim"
	"tribune/sim/detrt/callstack"
	"tribune/sim/nemesis"
	"tribune/sim/simdisk"
)

func TestCallLogListsFirstCalls(t *testing.T) {
	var log CallLog
	for _, call := range []struct {
		node, op, name string
		caller         uintptr
	}{
		{"a", "create", "/x", 1}, {"a", "write", "/x", 2}, {"a", "create", "/x", 1}, {"a", "create", "/y", 1},
		{"b", "create", "/x", 1}, {"a", "syncdir", "/data", 3}, {"a", "syncdir", "/", 3},
	} {
		if o := (simdisk.Operation{Disk: call.node, Op: call.op, Name: call.name, After: true}); log.Wants(o) {
			log.Add(o, callstack.Stack{call.caller}, 0)
		}
	}
	want := []FileCall{
		{Place: 0, Hit: Hit{"a", "file-create-after", "*"}, Nth: 1},
		{Place: 0, Hit: Hit{"a", "file-create-after", "*"}, Nth: 3},
		{Place: 0, Hit: Hit{"b", "file-create-after", "*"}, Nth: 1},
		{Place: 1, Hit: Hit{"a", "dir-sync-after", "*"}, Nth: 1},
		{Place: 1, Hit: Hit{"a", "dir-sync-after", "/"}, Nth: 1},
	}
	if !slices.Equal(log.Calls, want) {
		t.Errorf("Calls = %+v, want %+v", log.Calls, want)
	}
}

func TestSampleHasEachPlaceOfTheTargets(t *testing.T) {
	nodes := []string{"a", "b"}
	g := Generator{System: System{Nodes: nodes, OwnNodes: nodes, Faults: nemesis.Mix{Targets: []string{"a"}, Triggers: nemesis.Triggers()}}}
	call := func(node string, place int) FileCall {
		return FileCall{At: time.Duration(place), Place: place, Hit: Hit{node, "file-create-after", "*"}}
	}
	calls := append(slices.Repeat([]FileCall{call("a", 0)}, 100), call("a", 1), call("b", 2))
	want := []FileCall{call("a", 0), call("a", 0), call("a", 0), call("a", 1)}
	if got := g.SampleCalls(sim.Stream(1, "test"), calls); !slices.Equal(got, want) {
		t.Errorf("SampleCalls() = %+v, want %+v", got, want)
	}
}
