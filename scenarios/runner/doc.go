// Package runner runs scenarios: real agents in a simulated world, each run in a process of its own. It adapts
// the agents to package runs, which implements the phases of a run and manages its process.
//
//   - runner.go: the specification of a run (Order), and Run, which executes it and computes the verdicts.
//   - run.go: the agents and clients of a run, in its process; steps.go: those of a stepwise run.
//   - tour.go: the tour and each voter's turn as the leader, which end a run.
//   - deadline.go: the limit of all that follows the fault phase.
//   - copies.go: runs that continue from a copy of another one.
//
// Package state, below it, reads an agent's state for the debugger.
//
// This part may import the parts of scenarios from plan to spec, in the order of scenarios/README.md.
package runner
