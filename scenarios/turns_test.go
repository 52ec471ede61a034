package scenarios_test

import (
	"reflect"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/format"
	"tribune/sim/launch"
)

func TestLongEachVoterLeadsOnlyOnRequest(t *testing.T) {
	testenv.Long(t)
	const common = "duration: 8s\nallow: {failing: [put, cas, delete]}\n"
	for name, text := range map[string]string{
		"two datacenters with ACLs and TLS": `
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 2}]
topology: {servers: 3, clients: 1}
agent: {encryption: rotating}
workload: {rate: 2, tenants: 1}`,
		"a rate limit": `
topology: {servers: 3, clients: 1}
config: {servers: {limits: {request_limits: {mode: enforcing, write_rate: 0.5}}}}
workload: {rate: 0.5}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, err := format.Parse("turns.yaml", []byte(common+text))
			if err != nil {
				t.Fatal(err)
			}
			without := run(t, *s, 1, launch.Perturb{})
			s.Recovery.EachLeads = true
			with := run(t, *s, 1, launch.Perturb{})
			if got := with.Recovery.EachLeads; !got.OK || got.After == 0 {
				t.Errorf("with each_leads, Recovery.EachLeads = %+v, want it reached after some time", got)
			}
			if got := without.Recovery.EachLeads; got.Asked {
				t.Errorf("without each_leads, Recovery.EachLeads = %+v, want it not asked", got)
			}
			if !reflect.DeepEqual(with.Leaders, without.Leaders) {
				t.Errorf("with each_leads, the report has the leaders %v, want those without it, %v", with.Leaders, without.Leaders)
			}
		})
	}
}

// A server that has lost its log has another ID in the raft group than its node has.
func TestLongServerWithNewRaftIDGetsItsTurn(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s, err := format.Parse("recovered.yaml", []byte(`
topology: {servers: 3, clients: 1}
workload: {rate: 2}
disk: {sync: 10ms}
duration: 12s
recovery: {each_leads: true}
faults: [{kind: recover, target: s1, at: 6s, for: 1s}]`))
	if err != nil {
		t.Fatal(err)
	}
	const twoElections = 60 * time.Millisecond // each takes over six syncs
	if got := run(t, *s, 1, launch.Perturb{}).Recovery.EachLeads; !got.OK || got.After < twoElections {
		t.Errorf("Recovery.EachLeads = %+v, want it reached after at least %v, for two elections", got, twoElections)
	}
}
