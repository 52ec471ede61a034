// Package runs executes runs of a system in the simulated world, each run in a process of its own.
//
//   - runs.go: starts the process and receives its output.
//   - system.go: the run itself, in its process, and the interface of the system.
//   - message.go: the input and output of that process.
//   - copies.go: paused copies of that process, from which other runs continue; resume.go: their side.
//
// A run has two phases. In the first one faults are injected. Then all faults end, and the system must
// recover. A [System] defines the programs of the nodes, the work of their clients, and the content
// of the result.
//
// Below it are debugger, which steps through a recorded run; snapshots, the state of a stopped run; and coverage, the code
// that a run has reached.
//
// This part may import the parts of sim from explore to detrt, in the order of ARCHITECTURE.md.
package runs
