// Package event is the simulated world's event queue: a heap of events, ordered by true virtual time
// (without any node's clock skew) and then by order of creation.
//
// The world schedules actions on its nodes, such as delivering a packet, finishing an fsync or
// starting a fault, as functions in this event queue. The goroutine that called [Loop.Run] runs them
// one at a time. That goroutine belongs to no node, so neither a node's clock skew nor the end of its
// process affects an event. Functions must not block.
//
// Package deadline, below it, has the deadlines of sockets and files.
//
// This part may import the parts of sim from launch to detrt, in the order of ARCHITECTURE.md.
package event
