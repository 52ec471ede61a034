// Package simnet is the network of a simulated world. Its hosts have UDP and TCP sockets that
// behave like those of package net. Its links delay, lose and reorder packets, and faults add rules
// to them.
//
// The world's event queue drives packets and protocol timers. The network has no goroutines, and no
// runtime timers besides the deadlines that a program sets on its own sockets, which run on that program's
// clock. Sockets belong to the host's kernel: they acknowledge, buffer and retransmit while their
// process is paused, and outlive it while they finish closing.
//
//   - network.go: hosts, links, and the path of every packet.
//   - rules.go, partition.go: rules on packets, from which network faults are built; cuts.go: the hosts that they separate.
//   - stack.go: a host's sockets, and the host.Network of its programs.
//   - endpoint.go, options.go: non-blocking sockets behind file descriptors, and socket options.
//   - udp.go: datagrams.
//   - stream.go: the program's side of a TCP stream. tcp.go, handshake.go, segment.go, ack.go,
//     keepalive.go: the kernel's side, a small version of RFC 9293 with sequence numbers,
//     acknowledgements, windows, keepalive and resets, but without TIME-WAIT.
//   - scoreboard.go: loss detection (SACK, RFC 2018; RACK, RFC 8985). timer.go: retransmission
//     timeouts (RFC 6298) and tail loss probes (RFC 8985). congestion.go: the congestion window
//     (RFC 5681, RFC 6937).
//
// The times of TCP follow Linux, with Reno congestion control:
//
//   - The retransmission timeout is the smoothed round-trip time, plus the larger of 200 ms and four times its variation
//     (RFC 6298). The timer restarts when new data is acknowledged. The timeout doubles after each expiry, unless the
//     expiry sends a tail loss probe.
//   - Fast retransmission uses selective acknowledgements (RFC 2018), time-based loss detection and tail loss probes
//     (RFC 8985), and proportional rate reduction (RFC 6937).
//   - The congestion window has ten packets at first, and grows by slow start and congestion avoidance (RFC 5681). A loss
//     halves it, and a retransmission timeout restarts slow start. While the connection is idle, the window is halved
//     once per retransmission timeout, down to ten packets.
//   - A segment has up to 32 KiB. It is a single packet on a link with loss, or while a fault acts on single packets:
//     random loss, duplication, reordering or a limit of bandwidth.
//
// docs/internals/calibration.md compares this model with Linux.
//
// Random choices come from separate generators: one for each link direction, and one for each rule on
// each link direction. So a rule consumes no random numbers of a link or of another rule.
//
// This part may import the parts of sim from simdisk to detrt, in the order of ARCHITECTURE.md.
package simnet
