package draw

import (
	"time"

	"tribune/scenarios/spec"
	"tribune/sim"
)

// withFrequentVerify makes the leaders of a storm compare the servers' data every few seconds, so that their rounds meet
// its faults. Stepwise runs get that setting from their steps. Audits, whose times are exact, and a storm that has an
// interval of its own stay as they are.
func withFrequentVerify(s spec.Scenario, seed uint64) spec.Scenario {
	if isExact(s) || s.Config != nil || s.Agent.VerifyInterval.Duration != 0 {
		return s
	}
	s.Agent.VerifyInterval.Duration = time.Duration(2+sim.Stream(seed, "draw verify").IntN(5)) * time.Second
	return s
}
