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
