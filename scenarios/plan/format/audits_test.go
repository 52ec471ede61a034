package format_test

import (
	"slices"
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
)

func TestInvalidAudits(t *testing.T) {
	const valid = "workload: {audits: [connections]}\n"
	for text, want := range map[string]string{
		"workload: {audits: [conections]}":                  `did you mean "connections"`,
		"workload: {audits: [connections, connections]}":    "connections is given twice",
		"duration: 5m\nworkload: {audits: [event-filters]}": "event-filters needs client agents",
		"workload: {audits: [connections], listers: 1}":     "groups of clients cannot be combined with workload.audits",

		"duration: 5m\nworkload: {audits: [agent-rights]}": "agent-permissions needs client agents",

		"topology: {agents: 1}\nworkload: {audits: [agent-rights, agent-permissions]}": "is given twice",

		valid + "faults: [{kind: kill, target: s1}]":                      "cannot be combined with workload.audits",
		valid + "faults: [{kind: clock-jump, target: s1, by: -2h}]":       "cannot be combined with workload.audits",
		valid + "datacenters: [{region: us-east1}, {region: asia-east1}]": "x.yaml:2: datacenters (unless",
		valid + "explore: {servers: [3, 5]}":                              "explore cannot be combined",
		valid + "network: {loss: 1%}":                                     "network cannot be combined",
	} {
		if _, err := format.Parse("x.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", text, err, want)
		}
	}
}

func TestOlderAuditName(t *testing.T) {
	const text = "topology: {agents: 1}\nworkload: {audits: [agent-rights]}"
	s, err := format.Parse("x.yaml", []byte(text))
	if err != nil {
		t.Fatalf("Parse(%q) = %v, want no error", text, err)
	}
	if got, want := s.AuditNames(), []string{"agent-permissions"}; !slices.Equal(got, want) || !s.HasACLs() {
		t.Errorf("Parse(%q) has the audits %q and HasACLs() = %t, want %q and true", text, got, s.HasACLs(), want)
	}
}
