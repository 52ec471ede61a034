// Command compare puts the same load on Tribune, Consul and etcd, one at a time on one machine, and writes
// a page that compares them. `make bench-report` runs it; ../README.md has the results.
//
// It starts all servers itself, on loopback addresses with free ports, and stops them when it exits, even
// after an interrupt. It reads their processor time and memory from /proc, so it needs Linux.
//
//   - system.go: the interface of a system, and the operations; consul.go, etcd.go, etcdwire.go: the systems.
//   - selection.go: what each part measures; programs.go: finding or building the systems that it needs.
//   - protection.go: ACLs and encryption; slowdisk.go: syncs that strace delays.
//   - cluster.go: server processes; load.go: clients that measure them.
//   - paths.go: requests at the leader or through a follower; recovery.go: restarts and restores.
//   - site.go: the load of a site; watchers.go: its blocking queries; failures.go: its errors.
//   - disruptions.go: the rolling restart of a site's servers, and the loss of their leader;
//     sickleader.go: a leader whose syncs become slow.
//   - study.go: the rounds, each of which measures every system.
//   - results.go: ratios and their confidence intervals; report.go: the page; overview.go: its main tables;
//     plots.go: its bar charts.
package main
