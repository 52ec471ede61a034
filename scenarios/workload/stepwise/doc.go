// Package stepwise implements stepwise runs. One driver takes one step at a time, lets the cluster settle, and compares
// what can be seen with the one state that the reference models predict. A generated step can be written to
// a file, and is then checked in the same way.
//
//   - run.go: the course of a run. step.go: what a step means. reserved.go: the names that written steps must avoid.
//   - generate.go, routes.go, drift.go: random steps. transcript.go: the steps of a failure.
//   - requests.go: the model of the servers. agent.go: the models of the first client agent. settings.go: its settings.
//   - The checks that know no feature: neutral.go, ways.go, watchers.go and handlers.go. summaries.go: counts against lists.
//   - leaks.go: the goroutines that remain after the last step.
//   - copies.go: what agents copy in the background: ACLs to other datacenters, and coordinates to the catalog.
//
// # What is checked
//
// Every response must show the one predicted state, even in stale mode. The model of the agent a1 also covers reloads,
// TTLs, aliases, thresholds and the removal of failed services, and the content and time of each probe.
//
// No read shows timers and caches. So after a wait, a clock jump, a restart or a restore, the generator repeats the
// writes that were recently refused: for example, an acquisition that a lock-delay had prevented.
//
// The agent may remove a failed service at any moment of a period of 30 s. The model learns that moment from the agent's
// memory, and the next change of the agent waits for it. Some steps that start a timer of a check are followed by waits that
// let it run out.
//
// Probes, caches and watchers get 0.3 s to follow a change, or 2 s with several datacenters. Clients back off after a
// restart, a restore, a cut, drift or a change of leaders, so they then get up to 90 s. Watchers with a token start
// anew after these events, and after a clock jump. While the clock of a1 is ahead, there are no cached reads with a token.
//
// Two checks look for requests that an agent wrongly treats as one. For each watcher, the driver opens the same
// blocking query three times and closes the first and the third; the second must keep waiting. And some cached reads
// follow a read that differs in a single parameter.
//
// After a read of ACLs at all agents, and at the end, each secondary datacenter must have the primary's policies, roles
// and global tokens. At the end, each agent's coordinate must be in the catalog within 90 s.
//
// Last, the driver closes its queries, and removes the watches, services and checks of a1. No agent may then run one of its own
// functions in more goroutines than before the first step, except for cached reads and scheduled snapshots. So that
// no restart hides a leak, the last quarter of the generated steps has none.
//
// The invariant "neutral step" compares reads before and after a step that should change nothing: each route that needs
// no name, and the last ten reads. It leaves to the models what they predict to change meanwhile, such as a session
// that expires. It omits what changes by itself: coordinates, events, metrics, leaf certificates, snapshots, the
// agent's description of itself and its host, and the state of raft, autopilot and replication.
//
// A long test fails for a route, parameter, field, type of watch or configuration key that the stepwise storms never
// use, unless testdata/exempt.txt gives the reason.
package stepwise
