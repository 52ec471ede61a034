// Package deployments has only tests: the table of deployments. It runs the command tribune on simulated machines, with
// configuration files and the default timing, and observes the agents through their HTTP API alone.
//
// A cell of the table is a layout, an event and its target, and is named SERVERS/JOIN/EVENT:TARGET:
//
//	TRIBUNE_LONG=1 go test ./scenarios/suite/deployments -all -run Table/bootstrap/first/empty-disk:first
//
// No cell has an expectation of its own. All are held to the outcomes under "Choosing a cluster" in docs/reference/agent.md.
// docs/internals/testing.md describes the flags.
//
// # Cells
//
// Each cell has two client agents, and each agent has a service and a blocking query.
//
// SERVERS is one of:
//
//   - one: a single server.
//   - expect: three with bootstrap_expect.
//   - bootstrap: three, of which the first bootstraps.
//   - dev: a server with -dev.
//
// JOIN says how the agents find each other:
//
//   - all, first, dns, seed: retry_join names all servers, the first, a DNS name, or a client agent.
//   - join: an operator runs that command.
//   - host: retry_join names the first server's host name, which resolves to 127.0.1.1 at that server itself, as on
//     Debian. Such cells have only the events with empty disks.
//
// TARGET is the first or the last server, or a client agent: first, last or client.
//
// EVENT is what happens to the target:
//
//   - restart, empty-disk, new-address, leave: it restarts in that way. With empty-disks, all servers are reinstalled
//     in turn.
//   - restored-disk: the site has grown from one server to three, and its disk is set back to a backup in which it is
//     the only voter. If the two histories merge, the leader's comparison of the servers must name that server, and
//     otherwise none.
//   - overlap, overlap-leave: its successor starts, and 20 s later it stops or leaves.
//   - visitor: an agent with -dev joins it for 20 s.
//   - pause, long-pause: it is paused for 20 s; or for 90 s, which outlasts the agents' timers.
//   - cut: it is cut off from the other agents of the cell for 90 s.
//   - overlap-cut, overlap-pause: its successor starts; then it is cut off or paused for 90 s, and leaves afterwards.
//   - recreate: all servers are recreated at once, empty and at new addresses.
//   - lookups: it is reinstalled while DNS fails for 20 s.
//   - power, power-empty: all machines lose power. It returns first, with or without its data, and the other servers
//     50 s later.
//   - recovery, recovery-twice: it is recovered by the runbook; or it is then lost, and returns after another server's
//     recovery.
//   - recovery-of-two: it is lost, and the others are recovered together.
//   - lost-server, lost-servers: it is recovered, and one or two lost servers return with their data.
//   - peers-file, recovery-of-one: while the others run, it gets a peers.json that names all servers, or only itself.
//   - rehearsal: it is down for 50 s, while a copy of its disk is recovered on a spare machine.
//   - foreign-server, foreign-client: an agent of another cluster gets its former address.
//   - move: it is moved to another cluster.
//
// A voter that has lost its disk must return to its working cluster by itself. After the event, the second client agent
// restarts with unchanged settings.
//
// In a pair, the second event begins 1 to 45 s after the first, or as soon as the first no longer needs its machines.
// It is left out if the first has made it impossible, as a recovery without data. A single event must take place, and
// its recovery must elect a leader. If two clusters work in the end or during an overlap, they must not share their
// gossip, unless both run with -dev. If the single event is restart or power at an only server, a healthy service there
// and a session on its check must outlast it.
//
// One of the limits in docs/agent/cluster.md is exempt: a client agent that is cut off from its cluster may move to a second
// one to which its addresses lead.
//
// # Earlier releases
//
// A cell ends well if one cluster serves all agents, with the data from before the event. The outcomes allow other
// ends, as when the only server has lost its disk. "make deployments" repeats such a cell with each release since
// 0.3.0. If one of them ends better, both releases run 40 further seeds, and the cell fails if the difference exceeds
// chance (a sign test).
//
// The best ending is to end well. Next, and equal, come an empty cluster that serves all agents, and a lost majority
// whose data can still be recovered. Any other ending is the worst. If the successor of an only server waits for a
// recovery, the cell is not compared, since a release that goes on alone there does so in a partition too. The command
// does not compare pairs, nor the events that leave a server with another history: releases before 0.5.0 let that
// server vote, which can lose writes.
//
// # Files
//
//   - layout_test.go, and event_test.go with recovery_test.go, are the two sides of the table.
//   - machine_test.go runs an agent; command_test.go names the release.
//   - observer_test.go finds out which cluster serves whom, and outcome_test.go judges that.
//   - table_test.go selects the cells, and cell_test.go runs each in a process of its own.
package deployments
