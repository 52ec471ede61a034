// Package aclmodel is the reference model of access control: what rules allow, and which of a token's
// successive rule sets may have decided a request. It shares no code with the agent.
//
// The model keeps all versions of each token's rules. One version must explain the whole response, and must still have
// been in effect at the response's index. The clients of package tenants also require that a response reflects every
// change that was acknowledged at least this long before the request (lag is the scenario's checks.lag):
//
//   - a write, a consistent or default read, or any "ACL not found": at once.
//   - a default read under the leader's lease (if it blocks, with lease_reads, or beside an earlier release): twice lag.
//   - a stale read: twice lag plus X-Consul-LastContact.
//   - /v1/agent: without faults, token_ttl plus 2 s. During faults there is a bound only under the down policy deny:
//     twice lag plus token_ttl.
//   - a read with ?cached: without faults, token_ttl plus 2 s. During faults there is no bound.
//   - a global token in a secondary datacenter: without faults, its creation at once and other changes after 2 s;
//     /v1/agent and ?cached as above. During faults only the requests of the first item have a bound: they reflect the
//     changes that were acknowledged at least 2 s before the faults began.
//
// The bounds that contain lag rely on the leader's lease. So they no longer apply once the run has had a pause, clock
// drift or a disk fault.
//
// "Without faults" needs a fast cluster (docs/internals/invariants.md), with no encryption other than rotating. It begins once the
// cluster has started, and again recovery.write plus token_ttl after the last fault. If a fault is injected before
// several datacenters have started and connected, it never begins.
package aclmodel
