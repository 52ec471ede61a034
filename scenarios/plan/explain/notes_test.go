package explain_test

import (
	"slices"
	"strings"
	"testing"

	"tribune/scenarios/plan/explain"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/measure"
)

const site = "topology: {agents: 2, zones: [east, west]}\n"

func parse(t *testing.T, text string) spec.Scenario {
	t.Helper()
	s, err := format.Parse("site.yaml", []byte(text))
	if err != nil {
		t.Fatalf("Parse(%q): %v", text, err)
	}
	return *s
}

func TestNotes(t *testing.T) {
	const restart = "\nfaults: [{kind: restart, target: a1, for: 1s}]"
	for _, c := range []struct{ text, want string }{ // want is empty if there is no note
		{site, "the raft multiplier is 1 instead of 5"},
		{site + "agent: {raft_multiplier: 5}", "fast timing: joins are retried sooner"},
		{site + "config: {}", ""},
		{site + "storm: true", ""},
		{"topology: {agents: 2}", ""},
		{"faults: [{kind: loss, rate: 0%}]", "only a baseline"},
		{"faults: [{kind: slow-link, target: s1, by: 0s}]", "only a baseline"},
		{"faults: [{kind: loss, rate: 0%, duplicate: 5%}]", ""},
		{"network: {loss: 10%}", ""},
		{"network: {loss: 30%}", "goes on after the fault phase"},
		{site + "config: {agents: {performance: {raft_multiplier: 1}}}", "only servers use them: performance.raft_multiplier"},
		{site + "config: {all: {performance: {raft_multiplier: 1}, dns_config: {allow_stale: false}}}", ""},
		{site + "config: {servers: {dns_config: {allow_stale: false}}}", "of their client agent: dns_config.allow_stale"},
		{site + "config: {servers: {limits: {rpc_rate: 9}}}", "only client agents use them: limits.rpc_rate"},
		{"config: {agents: {gossip_lan: {probe_interval: 3s}}}", "no client agents: gossip_lan.probe_interval"},
		{site + "config: {all: {gossip_wan: {probe_interval: 3s}}}", "one datacenter: gossip_wan.probe_interval"},
		{site + "config: {all: {leave_on_terminate: true}}", "as restart does: leave_on_terminate"},
		{site + "config: {all: {leave_on_terminate: true}}" + restart, ""},
		{site + "config: {all: {dns_config: {node_ttl: 9s}}}", "these features: dns_config.node_ttl"},
		{site + "config: {all: {dns_config: {service_ttl: {web: 9s, 'db*': 9s}}}}", "would match: dns_config.service_ttl"},
		{site + "config: {all: {dns_config: {service_ttl: {web: 9s, '*': 1s}}}}", ""},
		{site + "config: {all: {acl: {token_ttl: 9s}}}", "do not enable ACLs: acl.token_ttl"},
		{site + "config: {all: {acl: {enabled: true, token_ttl: 9s}}}", ""},
		{"config: {all: {raft_trailing_logs: 9}}\nagent: {raft_trailing_logs: 5}", "overrides it: raft_trailing_logs"},
		{"workload: {audits: [connections]}\nduration: 5s", "instead of 5s, since the audits"},
		{"workload: {audits: [connections]}\nduration: 5m", ""},
		{"faults: [{kind: clock-drift, target: s1, rate: 20%}]", "write +20% or -20%"},
		{"faults: [{kind: clock-drift, target: s1, rate: 0.2}]", "faults[0].rate makes a clock run at 20% of true time"},
		{"faults: [{kind: clock-drift, target: s1, rate: -60%}]", ""},
		{"faults: [{kind: clock-drift, target: s1, rate: 90%}]", ""},
		{"faults: [{kind: clock-drift, target: s1, rate: 0.2}]\nallow: {missed_faults: true}", ""},
		{"clocks: {rates: [10%, 20%]}", "clocks.rates[1] makes a clock run at 20%"},
		{"clocks: {rates: [-70%, -60%]}", ""},
		{"faults: [{kind: loss, rate: 1}]", "faults[0].rate is 1, which means every packet; write 1%"},
		{"faults: [{kind: loss, rate: 1%, duplicate: 1.0}]", "faults[0].duplicate is 1"},
		{"faults: [{kind: loss, rate: 100%}]", ""},
		{"faults: [{kind: disk-error, target: s1, rate: 1}]", ""},
		{"network: {loss: 1}", "network.loss is 1"},
		{"faults: [{kind: slow-link, target: all, by: 100ms, jitter: 20ms}]", "faults[0].jitter postpones the start"},
		{"faults: [{kind: disk-slow, target: all, by: 2s, jitter: 1s}]", "faults[0].jitter postpones the start"},
		{"faults: [{kind: slow-link, target: all, by: 100ms, jitter: 5s}]", ""},
		{"faults: [{kind: pause, target: s1, for: 1s, jitter: 20ms}]", ""},
		{"workload: {lock_delay: 1s}", "workload.lock_delay has no effect"},
		{"workload: {lock_delay: 1s, contenders: 2}", ""},
		{"workload: {value_size: 2000}", ""},
		{site + "config: {}\nworkload: {value_size: 2000}", "value_size has no effect on the applications"},
		{"datacenters: [{region: us-east-1}, {region: eu-west-1}]\nworkload: {value_size: 2000}", "remote_outage is that of small values"},
		{site + "config: {}\nnetwork: {latency: 9ms, rtt: {east: {west: 2ms}}}", "no effect between zones"},
		{"config: {servers: {limits: {request_limits: {mode: enforcing, read_rate: 0}}}}", "refuse all reads"}, // no site
	} {
		got := explain.Notes(parse(t, c.text))
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || !strings.Contains(got[0], c.want)) {
			t.Errorf("Notes(%q) = %q, want %q and nothing else", c.text, got, c.want)
		}
	}
}

func TestUnmeasured(t *testing.T) {
	const configured = site + "config: {}"
	for _, c := range []struct {
		text    string
		lacking []string // named as in limits
		want    []string
	}{
		{configured, []string{"detection", "event_spread"}, nil},
		{configured, []string{"sessions_lost"}, []string{"not measured, since no application could create a session: sessions_lost"}},
		{site + "config: {servers: {session_ttl_min: 1m}}", []string{"sessions_ended", "lock_outage"}, []string{
			"not measured, since applications.session_ttl, 30s, is below the servers' session_ttl_min: sessions_ended, lock_outage",
		}},
		{configured, []string{"coordinate_error"}, []string{
			"not measured, since the run lacked at least two nodes with coordinates: coordinate_error",
		}},
		{"topology: {agents: 1, zones: [east, west]}", []string{"dns_dead in west", "dns_missing in west"}, []string{
			"not measured, since only the applications of client agents use DNS: dns_dead in west, dns_missing in west",
		}},
		{"topology: {servers: 1}", []string{"dns_dead", "traffic"}, nil},
		{"config: {}", []string{"dns_dead", "dns_missing", "dns_failed"}, nil},
	} {
		var results measure.Results
		for _, d := range measure.Table() {
			for _, zone := range []string{"", "east", "west"} {
				if !slices.Contains(c.lacking, d.Name.In(zone)) {
					results.Values = append(results.Values, measure.Value{Name: d.Name, Zone: zone})
				}
			}
		}
		if got := explain.Unmeasured(parse(t, c.text), results); !slices.Equal(got, c.want) {
			t.Errorf("Unmeasured(%q) without %q = %q, want %q", c.text, c.lacking, got, c.want)
		}
	}
}
