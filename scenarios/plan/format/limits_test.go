package format_test

import (
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
)

func TestInvalidLimits(t *testing.T) {
	for text, want := range map[string]string{
		"seeds: 1\nlimits: {write_outage: 30}":                          "x.yaml:2: limits: write_outage takes a duration",
		"limits: {dns_dead: 5s}":                                        "needs client agents",
		"limits: {events_missed: 1%}":                                   "event_senders",
		"limits: {sessions_lost: 0}":                                    "needs a site or contenders",
		"limits: {write_outage in east: 5s}":                            "needs topology.zones",
		"topology: {zones: [east]}\nlimits: {write_outage in eest: 5s}": `did you mean "east"`,
		"steps: [{wait: 1s}]\nlimits: {write_outage: 5s}":               "measures nothing",
	} {
		if _, err := format.Parse("x.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", text, err, want)
		}
	}
}
