// Package nemesis injects faults into a simulated world: partitions, crashes, pauses, clock skew, disk
// errors. It depends on the world (package sim), but not on the program that runs in it. A Topology describes
// the nodes and their roles, and a Cluster manages their processes.
//
// A test of package harness needs only [Mix], [DefaultMix] and perhaps [Trigger]. docs/reference/scenario-keys.md describes each
// kind of fault and each trigger.
//
// A program that runs worlds itself checks the faults (Topology.Check) and generates injections from them (Topology.Draw).
// In a new world it creates a Nemesis, calls Arm before it adds the first node and Schedule after
// the last, and calls Heal at the end of the fault phase.
//
//   - fault.go: a fault in a scenario file.
//   - kinds.go: the table of the kinds of faults; kinds_network.go, kinds_process.go, kinds_clock.go
//     and kinds_disk.go define the kinds; kinds_release.go: upgrades and downgrades; effects.go: what they do
//     to a program; kinds_life.go: nodes that change their address, name or disk.
//   - action.go: an operator's actions, which a case schedules like faults.
//   - topology.go, check.go: the possible targets, and the validation of faults; synonyms.go: hints at a kind.
//   - link.go: faults of a single link; groups.go: partitions with named sides; sites.go, zones.go: groups of nodes.
//   - targets.go: lists and shares of nodes as targets, at once or one after another; sidecars.go: a machine
//     with several processes.
//   - draw.go: an Injection is a fault at one time. Its random targets and jitter are chosen in advance, from
//     random streams named after the fault; random.go: the generation of random faults.
//   - watch.go: the triggers, and the detection of their hits; trigger.go: faults that wait for one.
//   - recorder.go, reached.go, vary.go, smaller.go: the triggers hit in a run, and variations and
//     reductions of faults.
//   - anchor.go: replacing the times of faults by triggers.
//   - branch.go, future.go, branch_smaller.go: branches of a run, their generation and their reduction.
//   - describe.go: descriptions of injections.
//   - nemesis.go: running and ending injections, and their log; missed.go, files.go: faults that were never injected;
//     ineffective.go: those that changed nothing.
//
// This part may import the parts of sim from shrink to detrt, in the order of ARCHITECTURE.md.
package nemesis
