package simnet

import (
	"net/netip"
	"time"
)

// TCPState is the state of a TCP socket (RFC 9293, section 3.3.2), numbered as in Linux.
type TCPState uint8

// The states that a program can see.
const (
	Established TCPState = 1
	SynSent     TCPState = 2
	FinWait1    TCPState = 4
	FinWait2    TCPState = 5
	Closed      TCPState = 7
	CloseWait   TCPState = 8
	LastAck     TCPState = 9
	Listening   TCPState = 10
)

// Status is the state of a socket as a program can query it.
type Status struct {
	State       TCPState
	Peer        netip.AddrPort // remote address of a stream, even after it has ended
	Unread      int            // unread bytes of a stream or of the next datagram; for a listener, queued streams
	Unsent      int            // bytes in the send buffer: unsent, or sent and unacknowledged
	RTT, RTTVar time.Duration
	RTO         time.Duration
}

// Status returns the state of the socket.
func (e *Endpoint) Status() Status {
	e.stack.net.mu.Lock()
	defer e.stack.net.mu.Unlock()
	switch {
	case e.listener != nil && !e.listener.closed:
		return Status{State: Listening, Unread: len(e.listener.queue)}
	case e.packet != nil && len(e.packet.queue) > 0:
		return Status{State: Closed, Unread: len(e.packet.queue[0].data)}
	case e.unknownPeer && !e.timedOut:
		return Status{State: SynSent}
	case e.stream == nil:
		return Status{State: Closed}
	}
	c := e.stream.c
	c.processAcks()
	return Status{c.tcpState(), c.remote, c.in.size, len(c.out.data), c.out.rtt.srtt, c.out.rtt.rttvar, c.out.rto}
}

func (c *conn) tcpState() TCPState {
	switch {
	case c.closed():
		return Closed
	case c.state == synSent:
		return SynSent
	case c.in.finReceived && c.out.fin:
		return LastAck
	case c.in.finReceived:
		return CloseWait
	case c.out.fin && c.out.una > c.out.finAt:
		return FinWait2
	case c.out.fin:
		return FinWait1
	}
	return Established
}
