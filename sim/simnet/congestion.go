package simnet

import (
	"time"

	"tribune/netmodel"
)

// initialWindow is the initial congestion window (RFC 6928), and the lower bound in restartAfterIdle.
const initialWindow = 10 * packetPayload

// congestion limits the data in flight to a size that the network is estimated to carry.
type congestion struct {
	cwnd      uint64 // the congestion window
	ssthresh  uint64 // the slow start threshold
	recover   uint64 // nxt at the start of the last recovery; recovery ends when una reaches it
	slowStart bool   // the current recovery has had a timeout, so it uses slow start
}

// segmentSize returns the maximum segment size between two hosts, ignoring rules. On links with
// losses it is the size of one packet, since a larger segment would be lost as a whole.
func (n *Network) segmentSize(from, to *Stack) uint64 {
	if from == to {
		return segmentSize
	}
	if l := n.link(from, to); l.Loss != nil && l.Loss != netmodel.Bernoulli(0) {
		return packetPayload
	}
	return segmentSize
}

// mss returns the current maximum segment size of a stream. It is one packet if a matching rule
// applies per packet (Rule.Each).
func (n *Network) mss(c *conn) uint64 {
	if c.maxSegment == packetPayload || c.stack == c.peer {
		return c.maxSegment
	}
	for _, r := range n.rules {
		if r.Each && r.matchesOrAborts(new(c.packet(packetPayload))) {
			return packetPayload
		}
	}
	return c.maxSegment
}

// matchesOrAborts is matches, but aborts the run if the rule panics, so that the sending node is not blamed.
func (r *installedRule) matchesOrAborts(p *Packet) bool {
	defer r.abortOnPanic(p)
	return r.matches(p)
}

// grow increases the congestion window: by the acknowledged bytes in slow start, and later by one packet per
// round trip (RFC 5681, section 3.1). The window does not grow during a recovery without a timeout, or if at most
// half of it is in use (RFC 7661).
func (o *sender) grow(acked uint64) {
	switch {
	case o.una < o.recover && !o.slowStart || 2*(o.nxt-o.una) <= o.cwnd:
	case o.cwnd < o.ssthresh:
		o.cwnd += acked
	default:
		o.cwnd += packetPayload * acked / o.cwnd
	}
	o.cwnd = min(o.cwnd, bufferSize)
}

// rateReduction is the state of a proportional reduction of the congestion window (RFC 6937). It spreads the
// reduction over the acknowledgements after a loss.
type rateReduction struct {
	priorCwnd uint64 // the window before the loss
	delivered uint64 // bytes acknowledged since then
	sent      uint64 // bytes sent since then
}

// enterRecovery discards the tail loss probe. Unless loss recovery is in progress, it starts one and sets the slow
// start threshold to half the window, but at least two packets (RFC 5681, section 3.2).
func (o *sender) enterRecovery() {
	o.scoreboard.probe = probe{}
	if o.una < o.recover {
		return
	}
	o.recover = o.nxt
	o.scoreboard.reduction = rateReduction{priorCwnd: o.cwnd}
	o.ssthresh = max(o.cwnd/2, 2*packetPayload)
}

// reduce updates the congestion window for newly acknowledged bytes, during a recovery without a timeout.
func (o *sender) reduce(newlyAcked uint64, advanced, newLoss bool) {
	r := &o.scoreboard.reduction
	inFlight := o.inFlight()
	if o.una >= o.recover || o.slowStart || newlyAcked == 0 {
		return
	}
	r.delivered += newlyAcked
	var allowed uint64
	if inFlight > o.ssthresh {
		allowed = roundUp(o.ssthresh * r.delivered / r.priorCwnd)
		allowed -= min(r.sent, allowed)
	} else {
		allowed = max(r.delivered-min(r.sent, r.delivered), newlyAcked)
		if advanced && !newLoss {
			allowed += packetPayload
		}
		allowed = min(allowed, o.ssthresh-inFlight)
	}
	if r.sent == 0 {
		allowed = max(allowed, packetPayload)
	}
	o.cwnd = inFlight + allowed
}

// roundUp rounds a number of bytes up to full packets.
func roundUp(bytes uint64) uint64 { return (bytes + packetPayload - 1) / packetPayload * packetPayload }

// exitRecovery ends loss recovery.
func (o *sender) exitRecovery() {
	if !o.slowStart {
		o.cwnd = o.ssthresh
	}
	o.slowStart = false
}

// restartAfterIdle halves the congestion window for each RTO that the sender has been idle, down to initialWindow
// (RFC 2861, section 3.1; net.ipv4.tcp_slow_start_after_idle).
func (o *sender) restartAfterIdle(now time.Duration) {
	if o.nxt > o.una || len(o.data) == 0 { // not idle, or nothing to send
		return
	}
	for idle := now - o.timerStart; idle > o.rto && o.cwnd > initialWindow; idle -= o.rto {
		o.cwnd = max(o.cwnd/2, initialWindow)
	}
}
