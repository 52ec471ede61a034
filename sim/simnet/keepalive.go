package simnet

import (
	"syscall"
	"time"
)

// armKeepalive sets the keepalive timer, or stops it if the stream has no keepalive or is not established.
func (c *conn) armKeepalive(after time.Duration) {
	if c.keepalive != nil {
		c.keepalive.Cancel()
		c.keepalive = nil
	}
	if !c.options.Keepalive || c.state != established {
		return
	}
	n := c.stack.net
	c.keepalive = n.sched.After(after, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		c.keepalive = nil
		c.processAcks()
		if c.state == established && !c.finished() {
			c.probeIdle()
		}
	})
}

// probeIdle sends a keepalive probe if the stream is idle, or times the stream out if probes stay unanswered. It
// does not probe while data is unsent or unacknowledged.
func (c *conn) probeIdle() {
	o := c.options
	idle := c.stack.net.sched.Now() - c.in.lastReceived
	switch {
	case c.out.nxt > c.out.una || len(c.out.data) > 0:
		c.armKeepalive(o.KeepIdle)
	case idle < o.KeepIdle:
		c.armKeepalive(o.KeepIdle - idle)
	case o.UserTimeout > 0 && idle >= o.UserTimeout && c.in.probes > 0, o.UserTimeout == 0 && c.in.probes >= o.KeepCount:
		c.sendReset()
		c.fail(syscall.ETIMEDOUT)
	default:
		c.in.probes++
		c.sendPacket(0, 0, func(far *conn) { far.acknowledge() })
		c.armKeepalive(o.KeepInterval)
	}
}
