// Package server implements a server agent: it combines gossip, raft, the state machine and the
// server port, and serves requests.
//
//   - server.go starts and stops the components; startup.go first checks that this server may rejoin its group.
//   - bootstrap.go creates the first raft group from the servers in gossip, unless founding.go finds an existing one.
//   - leadership.go decides when this server may respond as the leader, and runs the
//     leader's duties (package leader); duties.go gives them access to the server.
//   - drain.go prepares a planned stop, and leave.go takes this server out of its group; confirmation.go and election.go
//     tell whether this server is cut off.
//   - handover.go passes on the leadership; recovered.go parts a recovered cluster from its past; standby.go lets a
//     server succeed an only server that leaves.
//   - probe.go probes the leader, and deposes one that is overdue; successor.go lets a deposed leader find its successor,
//     and steadylink.go test the link to it.
//   - disk.go opens the server's raft node, reopens it after a disk-full error, and detects a stalled disk.
//   - endpoints.go pairs each request with its handler. The handlers of a feature share a file, such
//     as kv.go or catalog.go.
//   - pipeline.go routes every request: to another datacenter (wan.go, detour.go), to the leader (forward.go),
//     or to a handler on this server.
//   - authorize.go checks tokens, and permissions.go, with package authz, defines the permissions that requests need.
//     acl.go connects package aclserver, which resolves and manages tokens.
//   - commit.go appends commands to the log; features.go decides which ones all servers can apply.
//   - limits.go and zerobytes.go refuse requests that would cost too much or be misapplied.
//   - read.go implements reads: the three consistency modes and blocking queries;
//     confirm.go confirms the leadership for reads; mirror.go lets a follower serve reads in
//     place of the leader. Both batch their requests with rounds.go. restarted.go handles stale reads after a start.
//   - addresses.go tracks the addresses of the other servers, and departures.go those that leave; cluster.go keeps the
//     cluster's identity.
//   - verify.go and verify_requests.go compare the servers' states, with package replicas.
//   - metrics.go defines the server's metrics.
//
// Below it are leader, the leader's background tasks; aclserver and aclrepl, the handlers and the replication of ACLs;
// wan, the routes to other datacenters; replicas, the comparison of the servers' states; overdue, the rule by which followers
// depose a leader; quota, the rate limits; and away, the record of when a server last ran.
//
// This part may import the parts of impl from client to base, in the order of ARCHITECTURE.md.
package server
