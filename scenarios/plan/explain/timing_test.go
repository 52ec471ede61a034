package explain_test

import (
	"testing"

	"tribune/scenarios/plan/explain"
)

func TestRaftTiming(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"duration: 9s", "raft multiplier 1; with the agent's default of 5, elections take longer"},
		{"config: {}", ""},
		{"agent: {raft_multiplier: 5}", ""},
		{"agent: {raft_multiplier: 5, mixed: true}", "raft multipliers from 1 to 5; the agent's default is 5"},
		{
			"config: {all: {performance: {raft_multiplier: 7}}}",
			"raft multiplier 7; with the agent's default of 5, elections take less time",
		},
	} {
		if got := explain.RaftTiming(parse(t, c.text)); got != c.want {
			t.Errorf("RaftTiming(%q) = %q, want %q", c.text, got, c.want)
		}
	}
}
