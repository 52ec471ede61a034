// Package local has the clients that test a client agent against the models of its own API and of its DNS server.
//
// They run in the agent's process and use the loopback interface, like applications on its machine. So no request is
// lost or overtaken, and the models stay exact while faults hit the servers, the network and the agent itself.
//
//   - client.go: requests, and what the faults so far allow.
//   - registrar.go: services, checks and maintenance modes (package agentmodel).
//   - resolver.go: DNS (package dnsmodel).
//
// # DNS
//
// Each process of the agent gets random domains, recursors and dns_config settings. The client registers nodes,
// instances, checks and prepared queries. It asks about them with every form of name and all common types, over UDP,
// EDNS and TCP. With ACLs and one datacenter, it also sets dns tokens with random rules, and an unknown token.
// For some questions in a row, a recursor is slow, fails, refuses, is silent or is down.
//
// During faults SERVFAIL is allowed. Any other response must reflect the writes that were acknowledged:
//
//   - without allow_stale, before the question. During faults the response may be older by twice checks.lag, as long as
//     leases hold; after a fault other than a kill or a fault of the network, it may be of any age.
//   - with allow_stale, 0.5 s before the question. During faults the response may be of any age. A follower may need
//     time to catch up, so the bound returns only when the cluster has been without faults for 15 s.
//
// # The agent's own API
//
// The client changes services, TTL checks and maintenance modes, also with invalid requests. It compares the agent
// with the model after each change and each restart. After an unknown outcome an object may have its old or its new
// version, but no service may lack its checks. In a scenario with the fault maint, the node's maintenance mode is left
// to the operator. The catalog must follow:
//
//   - a change without faults: before the agent responds, or within 9 s if only an output changes;
//   - one change during a fault: within 18 s without faults;
//   - several such changes, or a restart: within 70 s without faults, or recovery.services at the end of the run.
//
// Here "without faults" needs a fast cluster (docs/internals/invariants.md) without encryption or audits, and begins recovery.write
// after the last fault.
package local
