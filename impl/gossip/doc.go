// Package gossip manages the membership of a cluster: a serf pool (SWIM failure detection with
// Lifeguard, on hashicorp/memberlist).
//
// A Pool reports that its members changed, but not how: its user reads Members and acts on the
// current state, so notifications can be coalesced.
//
// The pool reconnects automatically after an outage of all agents, and after agents have restarted in
// separate groups; see rejoin.go. readmit.go makes a restart known quickly in a large pool, and recall.go brings members
// back after a partition. leave.go makes a leave, and the return after it, known at once. remove.go removes members at an
// operator's request, and restore.go keeps those that return meanwhile. spread.go keeps events moving while the failure
// detector fills memberlist's packets, and past_events.go keeps them from arriving again after a restart.
//
// Below it are position, the network coordinates, and keyring, the keys that encrypt gossip.
//
// This part may import the parts of impl from rpc to base, in the order of ARCHITECTURE.md.
package gossip
