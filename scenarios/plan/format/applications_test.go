package format_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"tribune/scenarios/plan/format"
)

const (
	twoAgents      = "topology: {servers: 3, agents: 2}\n"
	twoDatacenters = "datacenters: [{region: us-east-1}, {region: eu-west-1}]\n"
)

func TestApplicationsSurviveWriting(t *testing.T) {
	for _, section := range []string{
		"{}",
		"{lock_delay: 0s}",
		"{check_interval: 10s, session_ttl: 15s, lock_delay: 1m, failover: {nearest: 1, datacenters: [dc2]}}",
	} {
		s, err := format.Parse("x.yaml", []byte(twoAgents+twoDatacenters+"applications: "+section))
		if err != nil {
			t.Fatal(err)
		}
		again, err := format.Parse("x.yaml", format.Write(*s, ""))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(s.Applications, again.Applications); diff != "" || !again.IsSite() {
			t.Errorf("applications: %s after Write and Parse: IsSite() = %t, want true; (-want +got):\n%s",
				section, again.IsSite(), diff)
		}
	}
}

func TestInvalidApplications(t *testing.T) {
	const site = twoAgents + "applications: {}\n"
	for text, want := range map[string]string{
		"applications: {}":                                                            "set topology.agents",
		twoAgents + "storm: true\napplications: {}":                                   "storm cannot be combined with applications",
		twoAgents + "applications: {check_interval: 0s}":                              "positive duration",
		twoAgents + "applications: {check_interval: 10ms}":                            "is not between 1s and",
		twoAgents + "applications: {check_interval: 5m}":                              "raise recovery.services",
		twoAgents + "applications: {session_ttl: 5s}":                                 "raise it to 10s",
		twoAgents + "applications: {session_ttl: 25h}":                                "is not between",
		twoAgents + "applications: {lock_delay: 2m}":                                  "is not between 0s and 1m",
		twoAgents + "applications: {failover: {nearest: 1}}":                          "further datacenters",
		twoAgents + twoDatacenters + "applications: {failover: {datacenters: [dc1]}}": "is not one of dc2",
		twoAgents + "faults: [{kind: service-down, target: a1}]":                      "needs a site",
		site + "faults: [{kind: service-down, target: [a1, leader]}]":                 "leader has none",
		site + "limits: {failover: 5s}":                                               "needs applications.failover",

		twoAgents + "config: {servers: {session_ttl_min: 1m}}\napplications: {session_ttl: 30s}": "raise it to 1m",
	} {
		if _, err := format.Parse("x.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", text, err, want)
		}
	}
}
