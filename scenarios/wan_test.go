package scenarios_test

import (
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/sim/launch"
)

func TestRemoteReadTakesOneRoundTrip(t *testing.T) {
	const warmUp = 10 * time.Second // excludes the first requests, which must open connections
	s := load(t, "wan-flapping.yaml")
	s.Topology.Servers, s.Faults, s.Duration.Duration = 1, nil, 2*warmUp
	rtt := s.Cloud().RoundTrip(s.Datacenters[0].Region, s.Datacenters[1].Region)
	_, client := spec.WANClient(0, 1)
	reads := 0
	for _, o := range run(t, s, 1, launch.Perturb{}).History {
		if o.Client != client || o.Kind != linearizability.Get || o.Call < warmUp || o.Outcome != linearizability.OK {
			continue
		}
		reads++
		if took := o.Return - o.Call; (took - rtt).Abs() > rtt/10 {
			t.Errorf("a consistent read of a key in dc2 by a client in dc1 took %v, want one round trip of %v",
				took, rtt)
		}
	}
	if reads == 0 {
		t.Error("the history has no successful read of a key in dc2 by a client in dc1, want at least one")
	}
}
