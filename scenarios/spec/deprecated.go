package spec

import "tribune/sim/nemesis"

// Deprecated: Use [Injection].
type Strike = Injection

// Deprecated: Use [BankClients].
const Tellers = BankClients

// Deprecated: Use [Scenario.FaultTopology].
func (s Scenario) Cast() nemesis.Topology { return s.FaultTopology() }

// Deprecated: Use [MaxAgents].
const MostAgents = MaxAgents

// Deprecated: Use [AuditAgentPermissions], which selects the same audit.
const AuditAgentRights = "agent-rights"
