package spec

import "tribune/sim/nemesis"

// Strike is an older name of [Injection].
type Strike = Injection

// Tellers is an older name of [BankClients].
const Tellers = BankClients

// Cast is an older name of [Scenario.FaultTopology].
func (s Scenario) Cast() nemesis.Topology { return s.FaultTopology() }
