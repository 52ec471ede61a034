package hazard

import (
	"testing"
	"time"

	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestSomeOutagesPauseASidecar(t *testing.T) {
	nodes := []string{"a", "b"}
	s := System{
		Nodes: nodes, Serving: nodes, OwnNodes: nodes, Sidecars: []Sidecar{{Name: "a/proxy", Node: "a"}},
		Faults: nemesis.DefaultMix(), Settle: 10 * time.Second,
	}
	g := Generator{System: s, End: time.Minute}
	paused := 0
	for number := range uint64(300) {
		if f, _ := g.outage(sim.Stream(number, "test")); s.isSidecarFault(f) && f.Kind == "pause" && f.For.Duration > 10*time.Second {
			paused++
		}
	}
	if paused < 60 || paused > 140 {
		t.Errorf("%d of 300 outages are a long pause of a sidecar, want about a third", paused)
	}
}
