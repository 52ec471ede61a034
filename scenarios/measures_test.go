package scenarios_test

import (
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/verdict"
	"tribune/sim/launch"
)

func runText(t *testing.T, text string) verdict.Result {
	t.Helper()
	s, err := format.Parse("test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return run(t, *s, 1, launch.Perturb{})
}

// TestLongMeasuresOfAKnownSite checks the measures of complete agents against the ranges that follow from the
// construction of a site: a zone without servers, at a round trip of about 20 ms, is cut off for 40 s.
func TestLongMeasuresOfAKnownSite(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	r := runText(t, `
topology: {servers: 3, agents: 6, clients: 1, zones: [main, {name: edge, servers: 0, agents: 2}]}
network: {latency: 10ms}
workload: {rate: 5, event_senders: 1}
duration: 180s
faults: [{kind: partition, shape: isolate, target: edge, at: 30s, for: 40s}]
recovery: {brief: true}
`)
	checkRanges(t, r, []measureRange{
		{measure.WriteOutage, "edge", 39, 120},     // the cut, and the time to reconnect
		{measure.WriteOutage, "main", 0.04, 0.3},   // the slowest write
		{measure.WriteLatency, "main", 0.04, 0.3},  // two or three round trips, and fsyncs
		{measure.ReadLatency, "main", 0.02, 0.3},   // at least one round trip
		{measure.Detection, "", 4, 40},             // at least memberlist's shortest suspicion
		{measure.GossipConvergence, "", 0.02, 120}, // at least one round trip
		{measure.DNSMissing, "edge", 38, 120},      // no server can be asked
		{measure.DNSDead, "main", 0.9, 41},         // at most the cut
		{measure.SessionsEnded, "edge", 2, 2},      // one for each agent
		{measure.SessionsLost, "edge", 0, 0},       // their holders were cut off
		{measure.CoordinateError, "", 0.001, 0.25}, // half or twice the truth would give 0.5 or 1
		{measure.EventSpread, "", 20, 300},         // events from the start of the cut
		{measure.Traffic, "", 100, 20e3},           // at least a ping and an ack a second
	})
}

// TestOutageBeforeTheFirstWrite checks the verdicts of limits, for servers that are dead from 0.1 s to 8.1 s.
func TestOutageBeforeTheFirstWrite(t *testing.T) {
	t.Parallel()
	r := runText(t, `
topology: {servers: 3, clients: 1}
duration: 15s
faults: [{kind: kill, target: all, at: 100ms, for: 8s}]
checks: {outage: 5s}
limits: {write_outage: 5s, false_failures: 0, detection: 1m}
`)
	verdicts := map[string]verdict.Verdict{}
	for _, v := range r.Verdicts {
		verdicts[v.Check] = v
	}
	for _, want := range []verdict.Verdict{
		{Check: "write_outage", Text: "above the limit of 5 s: s"},
		{Check: "false_failures", OK: true, Text: "0, limit 0"},
		{Check: verdict.Limits, Text: "detection has a limit but was not measured"},
		{Check: verdict.Exercised, OK: true, Text: "before the first successful write"},
	} {
		if got := verdicts[want.Check]; got.OK != want.OK || !strings.Contains(got.Text, want.Text) {
			t.Errorf("verdict %s = %+v, want OK = %t and a text with %q", want.Check, got, want.OK, want.Text)
		}
	}
}

// TestCoordinatesOnSlowLinks slows the round trips from 20 ms to 100 ms. Held against the former, the error would be 4.
func TestCoordinatesOnSlowLinks(t *testing.T) {
	t.Parallel()
	r := runText(t, `
topology: {servers: 3, clients: 1}
network: {latency: 10ms}
workload: {rate: 1}
duration: 60s
faults: [{kind: slow-link, target: all, by: 40ms, for: 60s}]
`)
	checkRanges(t, r, []measureRange{{measure.CoordinateError, "", 0, 0.5}})
}

// TestLongMeasuresRespondToFaults checks that heavy loss raises gossip_convergence, and a fast clock coordinate_error.
func TestLongMeasuresRespondToFaults(t *testing.T) {
	testenv.Long(t)
	const cluster = `
topology: {servers: 3, agents: 2, clients: 1}
workload: {rate: 1}
recovery: {brief: true}
duration: 60s
`
	for _, d := range []direction{
		{
			"loss", cluster + "faults: [{kind: loss, rate: %s, at: 10s, for: 45s}]",
			"0.01", "0.9", []measure.Name{measure.GossipConvergence}, 10,
		},
		{
			// Clocks at three times the true rate measure three times the round trip, which is an error of 2.
			"clock-drift", cluster + "faults: [{kind: clock-drift, target: all, rate: %s, at: 5s}]",
			"200ppm", "3", []measure.Name{measure.CoordinateError}, 1,
		},
	} {
		t.Run(d.setting, d.test)
	}
}

// TestLongRemoteOutageLastsAsLongAsTheCut checks that no kind of request hides a part of the outage while it hangs.
func TestLongRemoteOutageLastsAsLongAsTheCut(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s, err := format.Parse("test.yaml", []byte(`
topology: {servers: 1, clients: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 1}]
workload: {rate: 1}
duration: 45s
faults: [{kind: partition, target: dc1, with: dc2, at: 20s, for: 20s}]
recovery: {brief: true}
`))
	if err != nil {
		t.Fatal(err)
	}
	// The first request after the cut follows within 450 ms. It is a transaction under three seeds of eight.
	for seed := uint64(1); seed <= 8; seed++ {
		checkRanges(t, run(t, *s, seed, launch.Perturb{}), []measureRange{{measure.RemoteOutage, "", 19.5, 40}})
	}
}

// With the agent's default timing, the first election takes over 5 s.
func TestLongFaultsFromTheStart(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	r := runText(t, `
topology: {servers: 3, agents: 2, clients: 1, zones: [{name: main, agents: 1}, {name: edge, servers: 0, agents: 1}]}
config: {}
workload: {rate: 2}
duration: 35s
faults:
  - {kind: loss, rate: 0.1%, for: 2s}
  - {kind: clock-jump, target: s1, by: 1s}
  - {kind: partition, shape: isolate, target: edge, for: 25s}
recovery: {brief: true}
`)
	checkRanges(t, r, []measureRange{
		{measure.WriteOutage, "main", 0, 3},
		{measure.WriteOutage, "edge", 23, 120},
		{measure.DNSMissing, "edge", 23, 120},
	})
	if want := []int{0, 1, 2}; !slices.Equal(r.HarmlessAtStart, want) {
		t.Errorf("HarmlessAtStart = %v, want %v: none of the faults harms a server", r.HarmlessAtStart, want)
	}
}
