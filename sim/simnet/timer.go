package simnet

import (
	"syscall"
	"time"

	"tribune/sim/event"
)

// minTimeout is the margin that Linux adds to the reordering timer and to the tail loss probe timer
// (TCP_TIMEOUT_MIN_US).
const minTimeout = 2 * time.Millisecond

// retransmission is the state of the retransmission timer.
type retransmission struct {
	timer        *event.Event
	timerStart   time.Duration // start of the current timeout: see arm
	waitingSince time.Duration // start of the current user timeout (Options.UserTimeout)
	due          time.Duration // time of the timer's event
	rto          time.Duration // the retransmission timeout
	retries      int           // number of retransmission timeouts without a response
}

// arm starts the timer for retransmissions and for probes of a closed window. Each acknowledgement
// of new data restarts the timeout (RFC 6298, section 5.3). Such a restart only updates timerStart,
// which the timer checks when it fires, so that the timer need not be rescheduled.
func (c *conn) arm() {
	o := &c.out
	sched := c.stack.net.sched
	if c.state != established || o.nxt == o.una && len(o.data) == 0 {
		return
	}
	if o.timer != nil {
		if !o.mayFireEarly() || o.due <= c.deadline() {
			return
		}
		o.timer.Cancel()
	} else if o.nxt == o.una {
		o.timerStart = sched.Now()
	}
	o.due = c.deadline()
	o.timer = sched.After(o.due-sched.Now(), func() {
		c.stack.net.mu.Lock()
		defer c.stack.net.mu.Unlock()
		o.timer = nil
		c.processAcks()
		if c.state == established && sched.Now() >= c.deadline() && (o.nxt > o.una || len(o.data) > 0) {
			c.onTimeout()
		}
		c.arm()
		c.scheduleAckEvent()
	})
}

// mayFireEarly reports whether the timer may have to fire before the full timeout. Without a loss, an
// earlier check would have no effect.
func (o *sender) mayFireEarly() bool {
	return o.una < o.scoreboard.maxDroppedSeq || o.scoreboard.lossCheckAt > 0
}

// deadline returns the sender's deadline, or the expiry of the user timeout if that is earlier.
func (c *conn) deadline() time.Duration {
	if userTimeout := c.options.UserTimeout; userTimeout > 0 {
		return min(c.out.deadline(), c.out.waitingSince+userTimeout)
	}
	return c.out.deadline()
}

// deadline returns when the sender must act if no acknowledgement arrives. Linux arms a tail loss probe
// after each flight. A probe without a loss has no visible effect, so the simulator waits for the full
// retransmission timeout if all packets will arrive, which a real sender cannot know.
func (o *sender) deadline() time.Duration {
	at := o.timerStart + o.rto
	if !o.mayFireEarly() {
		return at
	}
	if o.scoreboard.lossCheckAt > 0 {
		at = min(at, o.scoreboard.lossCheckAt)
	}
	if o.shouldProbe() && (o.nxt-o.una > packetPayload || len(o.scoreboard.sent) > 1) {
		last := o.scoreboard.sent[len(o.scoreboard.sent)-1]
		at = min(at, max(o.timerStart, last.sent)+2*o.rtt.srtt+minTimeout)
	}
	return at
}

// onTimeout handles the timer that has expired: the user timeout, the reordering timer, the tail loss probe or the
// retransmission timeout. A retransmission timeout marks segments as lost (see markLostOnRTO) and returns the stream
// to slow start, with a first flight of one packet. With nothing in flight, it probes the closed window instead.
// After maxRetries retries the stream fails, unless it has a user timeout.
func (c *conn) onTimeout() {
	o := &c.out
	now := c.stack.net.sched.Now()
	userTimeout := c.options.UserTimeout
	switch {
	case userTimeout > 0 && now >= o.waitingSince+userTimeout:
		c.fail(syscall.ETIMEDOUT)
		return
	case o.scoreboard.lossCheckAt > 0 && now >= o.scoreboard.lossCheckAt:
		var newlyAcked uint64
		if o.una >= o.recover {
			newlyAcked = packetPayload // the first step of proportional rate reduction (RFC 6937)
		}
		o.detectLosses(now, newlyAcked, false)
		c.transmit()
		return
	case o.shouldProbe():
		c.sendProbe()
		return
	}
	if o.retries++; o.retries > maxRetries && userTimeout == 0 {
		c.fail(syscall.ETIMEDOUT)
		return
	}
	o.rto = min(o.rto*2, maxRTO)
	o.timerStart = now
	if o.nxt == o.una { // the receive window is closed: probe it
		c.sendPacket(0, 0, func(far *conn) { far.acknowledge() })
		return
	}
	o.enterRecovery()
	o.scoreboard.markLostOnRTO(now)
	o.slowStart = true
	o.cwnd = o.inFlight() + packetPayload
	c.retransmitLost()
}

// probe is a tail loss probe: a retransmission of the last packet of a flight, or the next new one. Its
// acknowledgement reveals earlier losses (RFC 8985, section 7).
type probe struct {
	end           uint64 // end of all data sent, including the probe; 0: no probe
	retransmitted bool   // the probe repeats old data
}

// shouldProbe reports whether a tail loss probe may be sent: a segment is in flight, the round-trip time is known, and
// there is no gap in the acknowledged data, no loss recovery and no outstanding probe.
func (o *sender) shouldProbe() bool {
	b := &o.scoreboard
	return o.nxt > o.una && b.probe.end == 0 && b.sackedBytes == 0 && o.una >= o.recover && o.rtt.srtt > 0
}

func (c *conn) sendProbe() {
	o := &c.out
	sent := o.nxt - o.una
	unsent := uint64(len(o.data)) - min(sent, uint64(len(o.data)))
	if o.scoreboard.probe.retransmitted = unsent == 0 || sent >= o.window; o.scoreboard.probe.retransmitted {
		last := len(o.scoreboard.sent) - 1
		if seg := o.scoreboard.sent[last]; seg.size() > packetPayload {
			o.scoreboard.split(last, seg.size()-packetPayload)
			last++
		}
		c.resend(last, packetPayload)
	} else {
		c.sendNext(o.data[sent : sent+min(unsent, o.window-sent, packetPayload)])
	}
	o.scoreboard.probe.end = o.nxt
	o.timerStart = c.stack.net.sched.Now()
}

// checkProbe checks whether an acknowledgement covers the probe. If the probe repaired a loss, it
// reduces the congestion window.
func (o *sender) checkProbe(a ack) {
	p := o.scoreboard.probe
	switch {
	case p.end == 0 || a.next < p.end:
	case !p.retransmitted || a.duplicate || a.next == p.end && a.next == o.una:
		o.scoreboard.probe = probe{}
	case a.next > p.end:
		o.scoreboard.probe = probe{}
		o.ssthresh = max(o.cwnd/2, 2*packetPayload)
		o.cwnd = o.ssthresh
	}
}
