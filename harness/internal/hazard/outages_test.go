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

func TestEachAgentHangsInTurn(t *testing.T) {
	own := []string{"a", "b", "c"}
	s := System{
		Nodes: append(own, "server"), Serving: own, OwnNodes: own, Servers: []string{"server"},
		Faults: nemesis.DefaultMix(), SessionOutage: time.Minute,
	}
	for _, node := range own {
		s.Sidecars = append(s.Sidecars, Sidecar{Name: node + "/agent", Node: node})
	}
	g := Generator{System: s, End: 2 * time.Minute}
	faults := g.Fresh(HeldUpTurn)
	if len(faults) != 1 {
		t.Fatalf("Fresh(%d) = %+v, want one fault", HeldUpTurn, faults)
	}
	f := faults[0]
	if want := "a/agent, b/agent, c/agent"; f.Kind != "pause" || f.Target != want || f.For.Duration != s.SessionOutage {
		t.Errorf("Fresh(%d) = %+v, want a pause of %s for %v", HeldUpTurn, f, want, s.SessionOutage)
	}
	if end := f.At.Duration + 2*f.Stagger.Duration + f.For.Duration; end != g.End {
		t.Errorf("the last pause of %+v ends at %v, want %v", f, end, g.End)
	}
}
