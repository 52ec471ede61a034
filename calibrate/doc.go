//go:build linux

// Command calibrate compares the simulator with reality. It takes the same measurements of real
// agents, as processes in Linux network namespaces, and of the same agents in the simulated world,
// and prints a table of their distributions.
//
//   - plan.go: what to measure, how often, and over which links.
//   - measure.go: taking the measurements. The same code runs in reality and in the simulator. It
//     uses a host.Network for requests to agents, and an interface to start and kill them.
//     zone.go: those of the loss of a zone.
//   - reality.go: namespaces and processes. router.go: the links between them.
//   - simulated.go: the same nodes in package sim.
//   - machine.go: measuring fsync latency and per-message overhead, as inputs for the simulator.
//   - table.go: quantiles, the Kolmogorov-Smirnov distance, verdicts.
//
// Real and simulated links sample delay and loss from the same netmodel.Link. For the real agents, a
// router in user space does the sampling. Each namespace is connected to the router by a TUN device, so
// the real agents use the kernel's TCP and UDP. Each packet has a normally distributed delay, and is lost independently
// of the others. The router takes the place of tc netem, which many kernels lack, and which with jitter reorders the
// packets of a TCP connection, as real links rarely do. The output reports how late the router delivered its packets.
//
// Simulated computation takes no time, and a simulated disk takes the configured time. So the command also measures two
// properties of the machine, from which the simulator samples (netmodel.Empirical), unless -bare is given:
//
//   - the cost of a message: half the time of a request to the leader without link delay or loss. It covers two
//     network stacks, the router, and the programs at both ends;
//   - an fsync of 512 bytes in a file that does not grow, on the agents' disk.
//
// `go test -tags calibrate -run Linux -v ./calibrate`, a part of `make calibrate`, checks the kernel's retransmission
// times for 25 patterns of lost packets. The tests of sim/simnet check the model of TCP with the same patterns.
//
// `make calibrate` runs it, as root, in about 25 minutes. The command exits with status 1 if a verdict is
// DIFFERS or an error ends the measurements. If it cannot create network namespaces or the kernel has no TUN devices,
// it skips the calibration and exits with status 0, unless -known names a file of earlier real measurements.
// docs/internals/calibration.md explains the verdicts and the known differences.
package main
