// Package sim is the simulated world: nodes with clocks, disks and processes, a network between
// them, and a trace of all events.
//
// A world runs once, in an OS process of its own, on the deterministic runtime of package detrt. The
// same arguments to Run give the same run, event by event. Programs run unchanged: they
// use the network and the disk through a host.Host, or through packages net and os, and read the
// time from their node's clock. Goroutines of the world itself belong to no node and see the true
// time.
//
// A test of package harness needs only [Main], and [World] for its invariants.
//
// This package may import the parts of sim from kernel to detrt, in the order of ARCHITECTURE.md.
package sim
