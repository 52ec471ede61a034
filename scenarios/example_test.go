package scenarios_test

import (
	"context"
	"fmt"
	"log"

	"tribune/scenarios"
	"tribune/sim/launch"
)

// This example kills the leader of a three-server cluster, and checks what its clients saw.
// The program's main must begin with launch.ChildMain and launch.Ensure, as the package comment shows.
func Example() {
	s, err := scenarios.Parse("crash.yaml", []byte(`
topology: {servers: 3}
duration: 15s
faults:
  - {kind: kill, target: leader, at: 8s, for: 4s}
`))
	if err != nil {
		log.Fatal(err)
	}
	order := scenarios.Order{Scenario: *s, Seed: 1}
	result, err := scenarios.Run(context.Background(), "", order, launch.Perturb{}, scenarios.Listener{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("faults:", len(result.Faults))
	fmt.Println(result.Verdicts[0].Check, result.Verdicts[0].Got)
	fmt.Println("all checks passed:", result.OK())
	// Output:
	// faults: 1
	// linearizable holds
	// all checks passed: true
}
