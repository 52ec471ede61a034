package format_test

import (
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
)

func TestMachinesThatChange(t *testing.T) {
	const wipe = "faults: [{kind: wipe, target: s1}]\n"
	for _, c := range []struct{ text, want string }{
		{wipe + "workload: {sentinels: true, contenders: 2}", ""},
		{wipe + "workload: {fuzzers: 1, restorers: 1, sentinels: true}\nagent: {encryption: rotating}", ""},
		{wipe + "datacenters: [{region: us-east1}, {region: asia-east1}]", `x.yaml:2: datacenters cannot be combined with a fault`},
		{wipe + "workload: {tenants: 1}\nagent: {bootstrap: s1}", "workload.tenants cannot be combined with"},
		{"agent: {bootstrap: a1}", `agent.bootstrap: "a1" is not one of s1,`},
		{"faults: [{kind: keyring, target: s1}]", "needs gossip keys; set agent.encryption"},
		{"faults: [{kind: reload, target: s1, with: s2}]", "takes no with"},
		{"lateness: 1s", "lateness: 1s is more than 100ms"},
		{"faults: [{kind: no-descriptors, target: s1}]\nworkload: {fuzzers: 1}", ""},
		{"faults: [{kind: foreign-join, target: s1}]\nupgrade: {from: v1}", "cannot be combined with upgrade"},
	} {
		_, err := format.Parse("x.yaml", []byte(c.text))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", c.text, err, c.want)
		}
	}
}
