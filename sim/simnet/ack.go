package simnet

import (
	"slices"
	"time"

	"tribune/sim/event"
)

// ack is an acknowledgement.
type ack struct {
	at         time.Duration // time of arrival
	next       uint64        // all bytes before it have arrived
	window     uint64        // the receive window
	outOfOrder []sackBlock   // data received beyond gaps (SACK, RFC 2018)
	duplicate  bool          // the last segment duplicated data already received in order (D-SACK, RFC 2883)
	serial     uint64        // its number among the acknowledgements of one end, to detect reordering
}

// pendingAcks holds acknowledgements in flight that the sender is not waiting for. The connection processes them
// lazily, the next time it is used, with their original arrival times. So most acknowledgements need no event in
// the world's event queue. Once the sender does wait (conn.awaitsAck), wakeUp is scheduled for the next arrival.
type pendingAcks struct {
	inFlight []ack
	serial   uint64 // serial of the latest acknowledgement handled
	wakeUp   *event.Event
}

func (p *pendingAcks) drop() {
	p.inFlight = nil
	if p.wakeUp != nil {
		p.wakeUp.Cancel()
		p.wakeUp = nil
	}
}

// acknowledge acknowledges the received data and advertises the receive window.
func (c *conn) acknowledge() {
	i := &c.in
	n := c.stack.net
	duplicateAck := i.nxt == i.acked
	i.acked = i.nxt
	i.offered = uint64(max(c.receiveBuffer()-i.size, 0))
	i.serial++
	a := ack{next: i.nxt, window: i.offered, outOfOrder: i.sackBlocks(), duplicate: i.duplicate, serial: i.serial}
	p := c.packet(0)
	d, arrives := n.decide(c.stack, c.peer, &p, 0, &c.out.lastArrival)
	far := c.far
	if !arrives {
		if far != nil {
			far.out.scoreboard.maxDroppedSeq = max(far.out.scoreboard.maxDroppedSeq, a.next)
			far.arm()
		}
		return
	}
	a.at = n.sched.Now() + d.delay
	// A duplicate acknowledgement or one with SACK blocks may signal a loss or a window update, so it cannot be
	// processed lazily: it needs an event at its arrival.
	if duplicateAck || a.outOfOrder != nil || far == nil || far.state != established || c.peer.down || far.awaitsAck() {
		p, a := p, a // copies, so that only this branch allocates
		n.sched.After(d.delay, func() {
			n.mu.Lock()
			defer n.mu.Unlock()
			if c.peer.down {
				n.recordDrop(&p, 0, "host down")
				return
			}
			if far == nil || far.state == removed {
				c.replyReset()
				return
			}
			far.handleAck(a)
		})
		return
	}
	far.out.acks.inFlight = append(far.out.acks.inFlight, a)
	if a.next == far.out.nxt && far.out.timer != nil {
		// All sent data will be acknowledged.
		far.out.timer.Cancel()
		far.out.timer = nil
	}
}

// awaitsAck reports whether the next acknowledgement may have an immediate effect: more data can be sent or
// written, loss recovery can proceed, or the stream can end.
func (c *conn) awaitsAck() bool {
	o := &c.out
	return o.fin || c.writable.Awaited() || c.noSpace || o.una < o.recover || uint64(len(o.data)) > o.nxt-o.una
}

// processAcks handles the acknowledgements that have arrived.
func (c *conn) processAcks() {
	acks := &c.out.acks
	if len(acks.inFlight) == 0 {
		return
	}
	now := c.stack.net.sched.Now()
	for len(acks.inFlight) > 0 {
		// In order of arrival, since a rule may have delayed some.
		first := 0
		for i, a := range acks.inFlight {
			if a.at < acks.inFlight[first].at {
				first = i
			}
		}
		a := acks.inFlight[first]
		if a.at > now {
			return
		}
		acks.inFlight = slices.Delete(acks.inFlight, first, first+1)
		c.handleAck(a)
	}
}

// scheduleAckEvent schedules an event for the next pending acknowledgement if the sender awaits it.
func (c *conn) scheduleAckEvent() {
	acks := &c.out.acks
	if acks.wakeUp != nil || len(acks.inFlight) == 0 || !c.awaitsAck() || c.state == removed {
		return
	}
	first := acks.inFlight[0].at
	for _, a := range acks.inFlight {
		first = min(first, a.at)
	}
	n := c.stack.net
	acks.wakeUp = n.sched.After(first-n.sched.Now(), func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		acks.wakeUp = nil
		c.processAcks()
		c.scheduleAckEvent()
	})
}

// handleAck handles an acknowledgement.
func (c *conn) handleAck(a ack) {
	if c.state == synReceived {
		c.establish()
	}
	o := &c.out
	c.in.lastReceived = max(c.in.lastReceived, a.at)
	c.in.probes = 0
	if c.state != established || a.serial <= o.acks.serial || a.next < o.una || a.next > o.nxt {
		return // invalid or outdated
	}
	o.acks.serial = a.serial
	o.retries = 0 // the other end is alive
	newlyAcked, sample := o.scoreboard.processAck(a, o.rtt.minRTT)
	if sample > 0 {
		o.rtt.measure(sample)
	}
	o.window = a.window
	o.checkProbe(a)
	advanced := a.next > o.una
	if advanced {
		c.advance(a)
	}
	if o.scoreboard.sackedBytes > 0 || o.una < o.recover || o.scoreboard.lossCheckAt > 0 {
		o.detectLosses(a.at, newlyAcked, advanced)
	}
	c.transmit()
	c.maybeFinishClose()
}

// advance removes acknowledged data from the buffer.
func (c *conn) advance(a ack) {
	o := &c.out
	o.grow(a.next - o.una)
	o.data = o.data[min(a.next-o.una, uint64(len(o.data))):]
	if len(o.data) == 0 {
		o.data = nil
	}
	recovering := o.una < o.recover
	o.una = a.next
	o.timerStart = max(o.timerStart, a.at)
	o.waitingSince = max(o.waitingSince, a.at)
	o.rto = o.timeout()
	if recovering && o.una >= o.recover {
		o.exitRecovery()
	}
	c.writable.Broadcast()
	if c.watcher != nil {
		c.notifySender()
	}
}

// detectLosses marks overdue segments as lost, and updates the congestion window (see reduce).
func (o *sender) detectLosses(now time.Duration, newlyAcked uint64, advanced bool) {
	found := o.scoreboard.markOverdue(now, o.reorderWindow())
	if found > 0 {
		o.enterRecovery()
	}
	o.reduce(newlyAcked, advanced, found > 0)
}

// measure updates the smoothed round-trip time and its deviation (RFC 6298, section 2).
func (t *rtt) measure(sample time.Duration) {
	if t.srtt == 0 {
		t.srtt = max(sample, 1)
		t.rttvar = sample / 2
		t.minRTT = max(sample, 1)
		return
	}
	t.minRTT = min(t.minRTT, sample)
	t.rttvar += ((sample - t.srtt).Abs() - t.rttvar) / 4
	t.srtt += (sample - t.srtt) / 8
}

// timeout returns the retransmission timeout before backoff. As in Linux, minRTO bounds
// the deviation term, not the sum.
func (o *sender) timeout() time.Duration {
	if o.rtt.srtt == 0 {
		return initialRTO
	}
	return o.rtt.srtt + max(minRTO, 4*o.rtt.rttvar)
}

// maybeSendWindowUpdate sends a window update if the last advertised window was small and most of the buffer is
// free again.
func (c *conn) maybeSendWindowUpdate() {
	if size := c.receiveBuffer(); c.state == established && c.in.offered < uint64(size/2) && c.in.size < size/4 {
		c.acknowledge()
	}
}
