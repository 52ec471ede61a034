package draw_test

import (
	"testing"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
)

func TestSavedStormNamesTheDatacenterOfItsLimits(t *testing.T) {
	storm, err := format.Parse("storm.yaml", []byte("storm: true\nlimits: {gossip_convergence: 1m}"))
	if err != nil {
		t.Fatal(err)
	}
	for seed := uint64(1); seed <= 1000; seed++ {
		c := draw.Scenario(*storm, seed)
		if len(c.Datacenters) < 2 || len(c.Limits) == 0 {
			continue
		}
		if _, err := format.Parse("case.yaml", format.Write(c, "")); err != nil {
			t.Errorf("Parse() of the case of seed %d: %v", seed, err)
		}
		return
	}
	t.Error("none of 1000 storms has several datacenters and the limit")
}
