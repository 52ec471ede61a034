package explain

import (
	"fmt"

	"tribune/impl/config"
	"tribune/scenarios/spec"
)

// RaftTiming says how the raft timing of a scenario differs from the agent's default; "" if it does not. It belongs
// beside the measures, since it decides the length of most outages.
func RaftTiming(s spec.Scenario) string {
	multiplier := s.Agent.RaftMultiplier
	byDefault := config.Default().Raft.Multiplier
	switch {
	case s.Agent.Mixed && multiplier > 1:
		return fmt.Sprintf("raft multipliers from 1 to %d; the agent's default is %d", multiplier, byDefault)
	case multiplier < byDefault:
		return fmt.Sprintf("raft multiplier %d; with the agent's default of %d, elections take longer", multiplier, byDefault)
	case multiplier > byDefault:
		return fmt.Sprintf("raft multiplier %d; with the agent's default of %d, elections take less time", multiplier, byDefault)
	}
	return ""
}
