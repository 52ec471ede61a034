package simnet

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"tribune/sim/event"
	"tribune/sim/event/deadline"
	"tribune/sim/trace"
)

// state is the state of a stream at one end, simplified from RFC 9293, section 3.3.2.
type state uint8

const (
	synSent     state = iota // a SYN was sent
	synReceived              // a SYN-ACK was sent and is not yet acknowledged
	established              // includes the closing states, which are tracked by flags
	removed                  // removed from the kernel's table
)

const (
	bufferSize  = 256 << 10 // default size of the send and receive buffer of one end
	segmentSize = 32 << 10  // maximum size of a segment; network cards split such segments into packets
	tcpHeader   = 40        // size of the IPv4 and TCP headers
)

// conn is the kernel's state of one end of a TCP connection. Programs use it through type stream.
type conn struct {
	stack         *Stack
	peer          *Stack
	local, remote netip.AddrPort
	laddr, raddr  net.Addr

	// Guarded by stack.net.mu.
	state       state
	far         *conn     // the conn at the other end; at the dialing end, nil until the SYN-ACK arrives
	owner       *listener // the listener that accepts the stream; nil at the dialing end
	maxSegment  uint64    // maximum size of a segment, unless a rule lowers it: see Network.mss
	options     Options
	keepalive   *event.Event // timer; nil: none
	out         sender
	in          receiver
	pendingErr  error // pending error, like SO_ERROR; only one call returns it
	broken      bool  // the stream was reset or has timed out
	closedByApp bool  // closed by the program, or its process has ended
	noSpace     bool  // the watcher waits for space in the send buffer, like SOCK_NOSPACE
	readable    deadline.Signal
	writable    deadline.Signal
	watcher     *watcher
}

// sender is the sending half.
type sender struct {
	data        []byte        // unacknowledged data, from una on; its bytes never change
	una         uint64        // first unacknowledged byte
	nxt         uint64        // first unsent byte
	window      uint64        // the other end's receive window, from una on
	fin         bool          // the sending half is closed; a FIN follows the data
	finAt       uint64        // sequence number of the FIN, which follows the last byte
	finWaitSet  bool          // the finWait timer was set: see maybeFinishClose
	lastArrival time.Duration // latest arrival time of the packets sent, without rules' delays: see Network.decide
	splitAt     []uint64      // the ends of the segments that Network.Split has cut, ascending; the reader removes them
	rtt         rtt
	scoreboard  scoreboard
	acks        pendingAcks
	congestion
	retransmission
}

// rtt is the estimate of a stream's round-trip time.
type rtt struct {
	srtt   time.Duration
	rttvar time.Duration // smoothed deviation of the round-trip time
	minRTT time.Duration
}

// receiver is the receiving half.
type receiver struct {
	chunks       [][]byte // received data in order, not yet read
	size         int      // number of bytes in chunks
	nxt          uint64   // next expected byte
	outOfOrder   []segment
	duplicate    bool          // the last segment duplicated data already received in order
	finReceived  bool          // the FIN was received
	shutdown     bool          // the program has shut down this half
	offered      uint64        // receive window in the last acknowledgement
	acked        uint64        // nxt in the last acknowledgement
	serial       uint64        // number of acknowledgements sent
	lastReceived time.Duration // time of the last packet from the other end
	probes       int           // number of keepalive probes without a response
}

func newConn(s, peer *Stack, local, remote netip.AddrPort, o Options) *conn {
	c := &conn{
		stack: s, peer: peer, local: local, remote: remote, options: o,
		laddr: net.TCPAddrFromAddrPort(local), raddr: net.TCPAddrFromAddrPort(remote),
	}
	c.out.una = 1
	c.out.nxt = 1
	c.in.nxt = 1
	c.in.acked = 1
	c.out.window = bufferSize
	c.in.offered = uint64(c.receiveBuffer())
	c.maxSegment = s.net.segmentSize(s, peer)
	c.out.cwnd = initialWindow
	c.out.ssthresh = bufferSize
	c.out.rto = initialRTO
	s.conns[tuple{local, remote}] = c
	return c
}

func (i *receiver) read(b []byte) int {
	n := 0
	used := 0
	for n < len(b) && used < len(i.chunks) {
		got := copy(b[n:], i.chunks[used])
		n += got
		if i.chunks[used] = i.chunks[used][got:]; len(i.chunks[used]) == 0 {
			i.chunks[used] = nil
			used++
		}
	}
	i.size -= n
	if i.chunks = i.chunks[used:]; len(i.chunks) == 0 {
		i.chunks = nil
	}
	return n
}

func (i *receiver) peek(b []byte) (n int) {
	for _, chunk := range i.chunks {
		if n += copy(b[n:], chunk); n == len(b) {
			break
		}
	}
	return n
}

// finished reports whether the other end's FIN has arrived and this end's FIN is acknowledged.
func (c *conn) finished() bool { return c.in.finReceived && c.out.fin && c.out.una > c.out.finAt }

// close closes a socket that no program holds any more. Unless the stream is already removed, it sends a reset if
// the handshake is incomplete, or if there is unread data (RFC 1122, section 4.2.2.13).
func (c *conn) close() {
	if c.closedByApp {
		return
	}
	c.closedByApp = true
	c.watcher = nil // the stream may outlive its process
	if c.broken {
		c.stack.broken = slices.DeleteFunc(c.stack.broken, func(x *conn) bool { return x == c })
	}
	c.readable.Broadcast()
	c.writable.Broadcast()
	switch {
	case c.state == removed:
	case c.state == synSent || c.state == synReceived || c.in.size > 0:
		c.sendReset()
		c.remove()
	default:
		c.stack.record(trace.NetClose, c.peer.name, "")
		c.queueFIN()
		c.maybeFinishClose()
	}
}

// queueFIN closes the sending half: it queues a FIN after the buffered data.
func (c *conn) queueFIN() {
	if !c.out.fin {
		c.out.fin = true
		c.out.finAt = c.out.una + uint64(len(c.out.data))
		c.transmit()
	}
}

// fail breaks the stream at this end. Received data can still be read.
func (c *conn) fail(err syscall.Errno) {
	if c.state == removed {
		return
	}
	if c.state == synSent {
		c.reportDial(true)
	}
	if err == syscall.ECONNRESET && c.state == established && !c.closedByApp {
		c.stack.record(trace.NetReset, c.peer.name, "lost")
	}
	if c.in.finReceived && err == syscall.ECONNRESET {
		err = syscall.EPIPE // as in Linux, once the end of the stream was received
	}
	c.pendingErr = err
	c.broken = true
	if !c.closedByApp && c.state != synReceived {
		c.stack.broken = append(c.stack.broken, c)
	}
	c.remove()
	c.readable.Broadcast()
	c.writable.Broadcast()
	c.watcher.notify(eventAny)
}

// takePendingErr returns and clears the pending error of a failed stream.
func (c *conn) takePendingErr(call string) error {
	err := c.pendingErr
	c.pendingErr = nil
	return c.err(call, os.NewSyscallError(call, err))
}

// remove removes the stream from the kernel's table.
func (c *conn) remove() {
	if c.state == removed {
		return
	}
	c.leaveHandshake()
	c.state = removed
	delete(c.stack.conns, tuple{c.local, c.remote})
	c.out.data = nil
	c.in.outOfOrder = nil
	if c.out.timer != nil {
		c.out.timer.Cancel()
		c.out.timer = nil
	}
	c.out.acks.drop()
	c.armKeepalive(0)
}

// discard removes the stream of a host that lost power.
func (c *conn) discard() {
	c.remove()
	c.closedByApp = true
	c.readable.Broadcast()
	c.writable.Broadcast()
}

func (c *conn) err(op string, err error) error { return opError(op, "tcp", c.laddr, c.raddr, err) }
