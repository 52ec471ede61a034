// Package model has no code. The packages below it are the reference models: simple implementations of the API that
// predict each response, and share no code with the agent.
//
//   - apimodel: the replicated state. agentmodel, dnsmodel: an agent's own API and its DNS server.
//   - aclmodel, loginmodel: access control and logins.
//   - jsondiff and mismatch describe how a response differs from a prediction.
//   - outside simulates what an agent calls: the targets of checks, and the handlers of watches.
//
// Of scenarios, this part may import only spec.
package model
