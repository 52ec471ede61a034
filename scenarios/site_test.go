package scenarios_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/scenarios"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
	"tribune/sim/launch"
)

// runPassing runs the text of a scenario, which must pass.
func runPassing(t *testing.T, text string) verdict.Result {
	t.Helper()
	r := runText(t, text)
	if !r.OK() {
		t.Errorf("Run(%q) = %+v, want it to pass", text, r.Verdicts)
	}
	return r
}

func TestLongSecuredSiteLosesAZone(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	site, err := scenarios.Load("testdata/site/site.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s := *site
	r := run(t, s, 1, launch.Perturb{})
	if !r.OK() || len(r.Faults) != 3 {
		t.Fatalf("Run() = %+v with the faults %+v, want it to pass with three", r.Verdicts, r.Faults)
	}
	cut := r.Faults[0]
	var fromWest []time.Duration
	for _, o := range r.History {
		if o.Outcome != linearizability.OK {
			continue
		}
		if o.Client == 1 && o.Call > cut.At && o.Return < cut.Until {
			t.Errorf("c1 completed %+v, want no success while its zone is cut off", o)
		}
		if o.Client == 3 {
			fromWest = append(fromWest, o.Return-o.Call)
		}
	}
	if len(fromWest) == 0 || slices.Min(fromWest) < 18*time.Millisecond {
		t.Errorf("the operations of c3 took %v, want each to take a round trip from west, 19ms or more", fromWest)
	}
}

func TestFaultsThatMatchNoFileGetWarnings(t *testing.T) {
	t.Parallel()
	r := runPassing(t, `
topology: {servers: 1, clients: 1}
duration: 8s
faults:
  - {kind: disk-error, target: s1, rate: 1e-9, file: "*.wal"}
  - {kind: disk-error, target: s1, rate: 1, file: first.db}
  - {kind: bit-rot, target: s1, size: 1, file: second.db, at: 5s}
  - {kind: pause, target: s1, on: file-sync-after, file: third.db}
`)
	warnings := strings.Join(r.Exercised.Texts(exercise.Warning), "\n")
	for pattern, want := range map[string]bool{"*.wal": false, "first.db": true, "second.db": true, "third.db": true} {
		if got := strings.Contains(warnings, pattern); got != want {
			t.Errorf("warnings %q name %s: %t, want %t", warnings, pattern, got, want)
		}
	}
}

func TestLongSteadyLossIsNoFailure(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	runPassing(t, "topology: {servers: 3, agents: 24, clients: 1}\nworkload: {rate: 2}\nnetwork: {loss: 5%}\nduration: 10s")
}

func TestLongPartitionAsksTheMinority(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	r := run(t, load(t, "partition.yaml"), 1, launch.Perturb{})
	var reads, writes int
	for _, f := range r.Faults {
		minority := f.Nodes[:len(f.Nodes)/2]
		for _, o := range r.History {
			switch {
			case !slices.Contains(minority, o.ServedBy) || o.Call < f.At || o.Call >= f.Until:
			case o.Kind == linearizability.Get:
				reads++
			default:
				writes++
			}
		}
	}
	if min(reads, writes) < 20 {
		t.Errorf("minorities got %d reads and %d writes, want at least 20 of each", reads, writes)
	}
}

func TestLongShortTimeoutIsNoFailureToRecover(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	// A round trip takes longer than the clients wait.
	const common = "network: {latency: 20ms}\nduration: 15s\nrecovery: {brief: true}\n"
	for name, text := range map[string]string{
		"keys": `
topology: {servers: 3, clients: 1}
workload: {rate: 5, timeout: 10ms}`,
		"groups": `
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 5, timeout: 10ms, contenders: 2, bank_clients: 1, event_senders: 1, watchers: 1}`,
		"datacenters": `
topology: {servers: 1, clients: 1}
datacenters: [{region: us-east1}, {region: asia-east1}]
workload: {rate: 5, timeout: 10ms}`,
	} {
		t.Run(name, func(t *testing.T) { runPassing(t, common+text) })
	}
}
