package scenarios_test

import (
	"fmt"
	"testing"

	"tribune/internal/testenv"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/verdict"
)

// quietSite is the common part of the sites below. It keeps their runs short.
const quietSite = `
workload: {rate: 1, via: agents}
recovery: {brief: true}
`

// A direction is a site in which, by its construction, one value of a setting is worse than another.
type direction struct {
	setting       string
	site          string // %s stands for the value
	better, worse string
	measures      []measure.Name // their sum is compared
	gap           float64        // the least difference under any seed
}

func (d direction) test(t *testing.T) {
	t.Parallel()
	sum := func(value string) (total float64) {
		r := runPassing(t, fmt.Sprintf(d.site, value))
		for _, name := range d.measures {
			v, measured := r.Measures.Get(name, "")
			if !measured {
				t.Fatalf("with %s = %s, %s was not measured", d.setting, value, name)
			}
			total += v.Amount
		}
		return total
	}
	better, worse := sum(d.better), sum(d.worse)
	if worse-better < d.gap {
		t.Errorf("%v = %v with %s = %s, and %v with %s; want at least %v more with the latter",
			d.measures, better, d.setting, d.better, worse, d.worse, d.gap)
	}
}

func TestDirectionOfSettings(t *testing.T) {
	t.Parallel()
	for _, d := range []direction{
		{
			// An agent that leaves takes the sessions of its node with it. Gossip does not notice a pause of a second.
			setting: "leave_on_terminate", better: "false", worse: "true",
			measures: []measure.Name{measure.SessionsEnded}, gap: 1,
			site: quietSite + `
topology: {servers: 1, agents: 1, clients: 1}
config: {servers: {performance: {raft_multiplier: 1}}, agents: {leave_on_terminate: %s}}
applications: {lock_delay: 1s}
duration: 15s
faults: [{kind: restart, target: a1, at: 8s, for: 1s}]`,
		},
		{
			// Some cache was filled just before the catalog changed.
			setting: "service_ttl", better: "0s", worse: "10s",
			measures: []measure.Name{measure.DNSDead}, gap: 5,
			site: quietSite + `
topology: {servers: 1, agents: 2, clients: 1}
config: {servers: {performance: {raft_multiplier: 1}}, agents: {dns_config: {service_ttl: {"*": %s}}}}
applications: {check_interval: 1s}
duration: 25s
faults: [{kind: service-down, target: a1, at: 8s, for: 15s}]`,
		},
	} {
		t.Run(d.setting, d.test)
	}
}

func TestLongDirectionOfSettings(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	for _, d := range []direction{
		{
			// Without a quorum, only stale reads are answered.
			setting: "allow_stale", better: "true", worse: "false",
			measures: []measure.Name{measure.DNSMissing}, gap: 10,
			site: quietSite + `
topology: {servers: 3, agents: 1, clients: 1}
config: {servers: {performance: {raft_multiplier: 1}}, agents: {dns_config: {allow_stale: %s}}}
duration: 35s
faults: [{kind: kill, target: majority, at: 12s, for: 20s}]`,
		},
		{
			// A follower waits for a silent leader for one to two seconds times the multiplier.
			setting: "raft_multiplier", better: "1", worse: "10",
			measures: []measure.Name{measure.WriteOutage}, gap: 3,
			site: `
topology: {servers: 3, clients: 1, zones: [east, north, west]}
config: {servers: {performance: {raft_multiplier: %s}}}
workload: {rate: 1}
recovery: {brief: true}
duration: 75s
faults: [{kind: power, target: leader, at: 50s, for: 25s}]`,
		},
		{
			// In a pool of three, a member is declared dead after a suspicion of four intervals.
			setting: "probe_interval", better: "1s", worse: "6s",
			measures: []measure.Name{measure.DNSDead}, gap: 10,
			site: quietSite + `
topology: {servers: 1, agents: 2, clients: 1}
config: {servers: {performance: {raft_multiplier: 1}}, all: {gossip_lan: {probe_interval: %s}}}
duration: 45s
faults: [{kind: power, target: a1, at: 10s, for: 35s}]`,
		},
		{
			// The fault lasts for one and a half of the longer intervals. Whatever the phase of the check, either its
			// beginning or its end is then noticed at least half an interval late.
			setting: "check_interval", better: "1s", worse: "30s",
			measures: []measure.Name{measure.DNSDead, measure.DNSMissing}, gap: 8,
			site: quietSite + `
topology: {servers: 1, agents: 2, clients: 1}
applications: {check_interval: %s}
duration: 60s
faults: [{kind: service-down, target: a1, at: 10s, for: 45s}]`,
		},
		{
			// Gossip continues over UDP, so only the TTL can end the session. The servers allow twice the TTL.
			setting: "session_ttl", better: "60s", worse: "10s",
			measures: []measure.Name{measure.SessionsEnded}, gap: 1,
			site: quietSite + `
topology: {servers: 1, agents: 1, clients: 1}
applications: {session_ttl: %s, lock_delay: 1s}
duration: 40s
faults: [{kind: partition, shape: isolate, protocol: tcp, target: a1, at: 10s, for: 25s}]`,
		},
		{
			// The agent is back long before the longer delay has passed.
			setting: "lock_delay", better: "0s", worse: "30s",
			measures: []measure.Name{measure.LockOutage}, gap: 15,
			site: quietSite + `
topology: {servers: 1, agents: 1, clients: 1}
applications: {lock_delay: %s}
duration: 20s
faults: [{kind: leave, target: a1, at: 10s, for: 5s}]`,
		},
	} {
		t.Run(d.setting, d.test)
	}
}

// A measureRange is the range in which a value must lie, by the construction of a site.
type measureRange struct {
	name      measure.Name
	zone      string
	low, high float64
}

func checkRanges(t *testing.T, r verdict.Result, ranges []measureRange) {
	t.Helper()
	for _, want := range ranges {
		got, ok := r.Measures.Get(want.name, want.zone)
		if !ok || got.Amount < want.low || got.Amount > want.high {
			t.Errorf("%s = %v, measured: %t; want %v to %v", want.name.In(want.zone), got.Amount, ok, want.low, want.high)
		}
	}
}

// TestLongApplicationsOutliveTheirAgent kills the agent of one zone, and cuts the power of another, both for 20 s.
func TestLongApplicationsOutliveTheirAgent(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	r := runPassing(t, quietSite+`
topology: {servers: 1, agents: 3, clients: 1, zones: [spared, killed, dark]}
duration: 80s
faults:
  - {kind: kill, target: killed, at: 12s, for: 20s}
  - {kind: power, target: dark, at: 50s, for: 20s}`)
	checkRanges(t, r, []measureRange{
		{measure.WriteOutage, "killed", 19, 25},
		{measure.WriteOutage, "", 19, 25},
		{measure.WriteOutage, "dark", 0, 5}, // only while its agent starts
		{measure.WriteOutage, "spared", 0, 0.5},
		{measure.RequestsFailed, "killed", 0.2, 0.35},
		{measure.DNSFailed, "killed", 0.2, 0.35},
		{measure.SessionsEnded, "killed", 1, 1},
		{measure.SessionsEnded, "dark", 0, 0}, // its holder was dead
		{measure.SessionsLost, "", 0, 0},
		{measure.LockOutage, "killed", 15, 25}, // at least the lock-delay
		{measure.DNSMissing, "spared", 5, 25},  // the service beside the killed agent runs on
		{measure.DNSDead, "spared", 3, 20},     // the one in the dark does not
	})
}

// TestLongFailover stops all local instances of a service, while the only other datacenter is down for 20 s of that time.
func TestLongFailover(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	const site = quietSite + `
topology: {servers: 1, agents: 1, clients: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 1}]
applications: {check_interval: 1s, failover: {nearest: 1}}
duration: 80s
faults:
  - {kind: service-down, target: agents, at: 20s, for: 55s}
`
	checkRanges(t, runPassing(t, site), []measureRange{
		{measure.Failover, "", 0, 3}, // a check, and a lookup
		{measure.RemoteOutage, "", 0.05, 2},
	})
	checkRanges(t, runPassing(t, site+"  - {kind: power, target: dc2, at: 30s, for: 20s}"), []measureRange{
		{measure.Failover, "", 19, 45},
		{measure.RemoteOutage, "", 19, 60},
		{measure.WriteOutage, "", 0, 0.5},
	})
}

// TestLongBoundsInASite checks that the bounds of detection allow for the interval of checks, and for the sessions of
// applications, which outlast a failed service.
func TestLongBoundsInASite(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	runPassing(t, `
topology: {servers: 1, agents: 1, clients: 1}
workload: {rate: 1, contenders: 1, sessions: health, health_watchers: 1}
applications: {check_interval: 20s}
checks: {bounds: holds}
recovery: {brief: true}
duration: 55s
faults: [{kind: service-down, target: a1, at: 20s, for: 30s}]`)
}
