package format_test

import (
	"strings"
	"testing"

	"tribune/scenarios/format"
)

func TestMachinesThatChange(t *testing.T) {
	const wipe = "faults: [{kind: wipe, target: s1}]\n"
	for _, c := range []struct{ text, want string }{
		{wipe + "workload: {sentinels: true, contenders: 2}", ""},
		{wipe + "workload: {fuzzers: 1}", `x.yaml:1: a fault of kind "wipe" cannot be combined with workload.fuzzers`},
		{wipe + "agent: {encryption: rotating}", "cannot be combined with agent.encryption"},
		{"workload: {sentinels: true, restorers: 1}", "workload.sentinels cannot be combined with workload.restorers"},
		{"faults: [{kind: no-descriptors, target: s1}]\nworkload: {fuzzers: 1}", ""},
		{"faults: [{kind: foreign-join, target: s1}]\nupgrade: {from: v1}", "cannot be combined with upgrade"},
	} {
		_, err := format.Parse("x.yaml", []byte(c.text))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", c.text, err, c.want)
		}
	}
}
