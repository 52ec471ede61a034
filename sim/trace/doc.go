// Package trace records the events of a simulated world: deliveries, drops, connections, disk changes
// and syncs, faults, log lines and client operations, with their virtual time and node. A SHA-256 of all
// events in order is the run's fingerprint: two runs with the same fingerprint had the same events.
//
// This part may import the parts of sim from event to detrt, in the order of ARCHITECTURE.md.
package trace
