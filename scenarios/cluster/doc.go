// Package cluster manages the agents of one run: it starts them in the simulated world, injects faults, and monitors
// them from outside.
//
//   - cluster.go: the cluster, and waiting for a condition.
//   - agents.go: the processes of servers and client agents; acl.go: their ACL settings; site.go: the operator's.
//   - datacenters.go: the servers of further datacenters.
//   - faults.go: the effects of faults; releases.go: upgrades and downgrades.
//   - actions.go, recovery.go: the operator's actions; shell.go: their commands; losses.go: the writes that they may lose.
//   - life.go: machines that change; foreign.go: an unrelated cluster on the same network; visits.go: client
//     agents that move there; newcomers.go: empty agents that join it.
//   - clients.go: the processes of clients.
//   - turns.go: each voter's turn as the leader, after the recovery.
//   - monitor.go: invariants of all servers; members.go: the members that they see; commits.go: the history of the
//     commit index.
//   - group.go: the members of the raft group; majority.go: when it must have a leader; views.go: when it must
//     accept writes.
//   - joins.go: the first joins of a large cluster.
//   - startup.go: whether a fault delayed the first election; backlogs.go: the servers that are catching up.
//   - replicas.go: the states of the servers, compared during the run; alarms.go: the leader's own reports of differences.
//   - replay.go: the committed entries, applied again and compared with the servers.
//
// Below it are machine, the services beside client agents; release, one view of the agents of two releases; secrets and
// siteconfig, the agents' keys and configuration files; liveness, which finds sound majorities; and diff, which
// describes how two states differ.
//
// Of scenarios, this part may import only verdict, model and spec.
package cluster
