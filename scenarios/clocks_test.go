package scenarios_test

import (
	"testing"

	"tribune/internal/testenv"
)

// TestLongSlowClocksAreNoFailure cuts off agents that count the age of their data, or the lock-delay, on slow clocks.
func TestLongSlowClocksAreNoFailure(t *testing.T) {
	testenv.Long(t)
	for name, text := range map[string]string{
		"last contact": `
topology: {servers: 3, clients: 3}
workload: {rate: 8, reads: stale}
faults:
  - {kind: clock-drift, target: s2, rate: -10%, at: 5s}
  - {kind: partition, shape: isolate, target: s2, at: 10s}`,
		"max_stale": `
topology: {servers: 3, clients: 3}
workload: {rate: 8, reads: stale, max_stale: 10s}
faults:
  - {kind: clock-drift, target: s2, rate: 0.5, at: 5s}
  - {kind: partition, shape: isolate, target: s2, at: 10s}`,
		"holders": `
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 1, programs: 4}
faults:
  - {kind: clock-drift, target: [s2, a1], rate: 0.5, at: 5s}
  - {kind: partition, shape: isolate, target: [s2, a1], at: 15s}
  - {kind: expel, at: 16s}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runPassing(t, "duration: 50s\nrecovery: {brief: true}"+text)
		})
	}
}
