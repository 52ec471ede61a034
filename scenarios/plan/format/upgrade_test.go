package format_test

import (
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
)

func TestUpgrade(t *testing.T) {
	for text, want := range map[string]string{
		"upgrade: {from: v1, upgraded: [s2]}\nfaults: [{kind: downgrade, target: new}]": "",
		"faults: [{kind: upgrade, target: s1}]":                                         `x.yaml:1: a fault of kind "upgrade" needs an earlier release`,
		"faults: [{kind: kill, target: old}]":                                           `there is no server "old"`,
		"upgrade: {from: v1}\ntopology: {agents: 1}\nworkload: {agent_fuzzers: 1}":      "x.yaml:3: workload.agent_fuzzers cannot be combined with upgrade",
		"upgrade: {from: v1}\nagent: {discovery: true}":                                 "x.yaml:2: agent.discovery",
		"upgrade: {upgraded: [s1]}":                                                     "x.yaml:1: an upgrade needs an earlier release",
		"storm: true\nfocus: upgrade":                                                   "an upgrade needs an earlier release",
		"storm: true\nupgrade: {from: v1}":                                              "x.yaml:2: upgrade: a storm with an earlier release needs the focus upgrade",
		"upgrade: {from: v1, upgraded: [dc2]}":                                          `upgrade.upgraded: "dc2" is not one of s1,`,
		"upgrade: {from: v1, lacks: [ui]}\nworkload: {viewers: 1}":                      "x.yaml:2: workload.viewers needs ui in each release",
	} {
		_, err := format.Parse("x.yaml", []byte(text))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", text, err, want)
		}
	}
}

func TestRevisionsThatLookLikeNumbers(t *testing.T) {
	for _, from := range []string{"0123456", "12e3456", "1.10", "Release/V1"} {
		s, err := format.Parse("x.yaml", []byte("upgrade: {from: "+from+"}"))
		if err == nil {
			s, err = format.Parse("x.yaml", format.Write(*s, ""))
		}
		if err != nil || s.Upgrade.From != from {
			t.Errorf("Parse(), Write() and Parse() of from: %s = %+v, %v; want it unchanged", from, s, err)
		}
	}
}
