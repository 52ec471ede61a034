package scenarios_test

import (
	"strings"
	"testing"
	"time"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/sim/launch"
)

func TestResultHasEachDepositionWithItsReason(t *testing.T) {
	t.Parallel()
	s, err := format.Parse("test.yaml", []byte(`
topology: {servers: 3, clients: 1}
workload: {rate: 1}
duration: 9s
faults:
  - {kind: reject, target: leader, port: server, connections: inbound, at: 5s}
`))
	if err != nil {
		t.Fatal(err)
	}
	r, err := runner.Run(t.Context(), "", runner.Order{Scenario: *s, Seed: 1, Unchecked: true}, launch.Perturb{}, runner.Listener{})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Depositions) != 1 {
		t.Fatalf("Depositions = %v, want one", r.Depositions)
	}
	got := r.Depositions[0]
	if got.Leader != r.Faults[0].Nodes[0] || got.Limit != time.Second || !strings.Contains(got.Reason, "server port") {
		t.Errorf("the deposition is %q, want that of %s after 1s, for its server port", got, r.Faults[0].Nodes[0])
	}
}
