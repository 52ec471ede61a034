package scenarios_test

import (
	"testing"

	"tribune/internal/testenv"
)

// TestLongSoundClustersPass runs set-ups of storms in which a check has blamed a correct agent.
func TestLongSoundClustersPass(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	for name, text := range map[string]string{
		"neighbors reload after a reload with damaged TLS files": `
topology: {servers: 1, agents: 2, clients: 1}
agent: {encryption: rotating}
workload: {rate: 1, neighbors: 2}
duration: 40s
recovery: {brief: true, write: 15s}
`,
		"a small cache evicts between two censuses": `
topology: {servers: 1, agents: 2, clients: 1}
agent: {sizes: {cache_size: 32768}}
workload: {rate: 1}
duration: 10s
recovery: {brief: true, tour: true, chores: [snapshot-restore]}
`,
		"the target of an SRV record has only an IPv6 address": `
topology: {servers: 1}
steps: [{do: restart, at: s1, file: ipv6.hcl, body: 'advertise_addr_ipv6 = "2001:db8::72"'}]
recovery: {brief: true, tour: true, chores: [join]}
`,
		"steps discard the outputs of checks": `
topology: {servers: 1, agents: 1}
steps: [{do: restart, at: a1, file: quiet.hcl, body: 'discard_check_output = true'}]
recovery: {brief: true, tour: true, chores: []}
`,
		"generated steps turn the cache off": `
topology: {servers: 1, agents: 1}
stepwise: {models: true}
steps: [{do: restart, at: a1, file: settings.hcl, body: 'http_config { use_cache = false }'}]
recovery: {brief: true, tour: true, chores: []}
`,
		"a cache is smaller than one result": `
topology: {servers: 1, agents: 1, clients: 1}
agent: {sizes: {cache_size: 16384}}
workload: {rate: 1}
duration: 10s
recovery: {brief: true, tour: true, chores: [join]}
`,
		"a server is down for longer than reconnect_timeout": `
topology: {servers: 3, clients: 1}
config: {all: {reconnect_timeout: 30s}}
workload: {rate: 1}
duration: 130s
recovery: {brief: true}
faults: [{kind: power, target: s3, at: 25s, for: 100s}]
`,
		"three of five servers are reaped, one after the other": `
topology: {servers: 5, clients: 1}
config: {all: {reconnect_timeout: 10s}}
workload: {rate: 1}
duration: 220s
recovery: {brief: true}
faults:
  - {kind: power, target: s3, at: 30s, for: 180s}
  - {kind: power, target: s4, at: 90s, for: 120s}
  - {kind: power, target: s5, at: 150s, for: 60s}
`,
		"a watched service is removed, and at once registered again": `
topology: {servers: 1, agents: 1}
stepwise: {models: true}
steps:
  - &register
    http: PUT /v1/agent/service/register
    at: a1
    body: '{"Name": "own-x", "Check": {"TTL": "1s", "DeregisterCriticalServiceAfter": "1m"}}'
  - {watch: /v1/agent/service/own-x, at: a1}
  - {wait: 60s}
  - *register
`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runText(t, text)
			if !r.OK() || r.Recovery.Tour.Text != "" {
				t.Errorf("Run() has the verdicts %+v and the tour %+v; want a pass without a stop left out", r.Verdicts, r.Recovery.Tour)
			}
		})
	}
}
