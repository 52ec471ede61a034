package simnet

import (
	"slices"
	"time"
)

// sentSegment is a segment that was sent and is not yet cumulatively acknowledged.
type sentSegment struct {
	seq, end      uint64
	sent          time.Duration // time of the last transmission
	order         uint64        // index of the last transmission among all transmissions of the stream
	retransmitted bool          // it was retransmitted
	sacked        bool          // selectively acknowledged
	lost          bool          // considered lost, and not retransmitted since
}

func (seg *sentSegment) size() uint64 { return seg.end - seg.seq }

// packets returns the number of packets on a real link.
func (seg *sentSegment) packets() uint64 { return (seg.size() + packetPayload - 1) / packetPayload }

// scoreboard is the sender's state of all segments in flight. It learns of gaps from selective
// acknowledgements (RFC 2018), and detects losses by comparing the send times of missing and
// received segments (RACK, RFC 8985, section 6).
type scoreboard struct {
	sent          []sentSegment // by sequence number
	sackedBytes   uint64        // number of selectively acknowledged bytes in sent
	sackedPackets uint64        // number of selectively acknowledged packets in sent
	lost          uint64        // number of bytes in sent that are marked lost
	transmissions uint64        // number of transmissions so far
	latest        uint64        // order of the latest transmission known to have arrived
	rtt           time.Duration // round-trip time of that transmission
	lossCheckAt   time.Duration // when markOverdue must run again (RACK's reordering timer); 0: not set
	// maxDroppedSeq is the highest segment end or acknowledgement number in a packet that the link or a rule dropped.
	// A real sender cannot know it; sender.deadline uses it to skip tail loss probes that would have no effect.
	maxDroppedSeq uint64
	probe         probe
	reduction     rateReduction
}

// sackBlock is a range of received data beyond a gap.
type sackBlock struct{ seq, end uint64 }

// sackBlocks returns the ranges received beyond gaps, in order. Real acknowledgements contain only the
// latest three or four ranges, but together convey the same information.
func (i *receiver) sackBlocks() []sackBlock {
	var all []sackBlock
	for _, seg := range i.outOfOrder {
		if n := len(all); n > 0 && seg.seq <= all[n-1].end {
			all[n-1].end = max(all[n-1].end, seg.end())
			continue
		}
		all = append(all, sackBlock{seg.seq, seg.end()})
	}
	return all
}

// processAck processes an acknowledgement. It returns the number of newly acknowledged bytes, and a
// sample of the round-trip time, or 0 for none. A retransmitted segment gives no sample (Karn's
// algorithm, RFC 6298, section 3).
func (b *scoreboard) processAck(a ack, minRTT time.Duration) (newlyAcked uint64, rtt time.Duration) {
	acked := 0
	for acked < len(b.sent) && b.sent[acked].end <= a.next {
		seg := &b.sent[acked]
		if !seg.sacked {
			newlyAcked += seg.size()
			rtt = b.markDelivered(seg, a.at, minRTT)
		}
		b.uncount(seg)
		acked++
	}
	b.sent = append(b.sent[:0], b.sent[acked:]...)
	if len(b.sent) > 0 && b.sent[0].seq < a.next {
		newlyAcked += b.shorten(a.next)
	}
	i := 0
	for _, s := range a.outOfOrder {
		for ; i < len(b.sent) && b.sent[i].end <= s.end; i++ {
			seg := &b.sent[i]
			if seg.seq < s.seq || seg.sacked {
				continue
			}
			newlyAcked += seg.size()
			if t := b.markDelivered(seg, a.at, minRTT); rtt == 0 {
				rtt = t
			}
			b.uncount(seg)
			seg.lost = false
			seg.sacked = true
			b.count(seg)
		}
	}
	return newlyAcked, rtt
}

// shorten removes the acknowledged beginning of the first segment.
func (b *scoreboard) shorten(next uint64) (newlyAcked uint64) {
	seg := &b.sent[0]
	b.uncount(seg)
	if !seg.sacked {
		newlyAcked = next - seg.seq
	}
	seg.seq = next
	b.count(seg)
	return newlyAcked
}

// nextOrder returns the number of the next transmission.
func (b *scoreboard) nextOrder() uint64 {
	b.transmissions++
	return b.transmissions
}

// count adds a segment to the scoreboard's totals of selectively acknowledged and lost data; uncount subtracts it.
func (b *scoreboard) count(seg *sentSegment) {
	switch {
	case seg.sacked:
		b.sackedBytes += seg.size()
		b.sackedPackets += seg.packets()
	case seg.lost:
		b.lost += seg.size()
	}
}

func (b *scoreboard) uncount(seg *sentSegment) {
	switch {
	case seg.sacked:
		b.sackedBytes -= seg.size()
		b.sackedPackets -= seg.packets()
	case seg.lost:
		b.lost -= seg.size()
	}
}

// markDelivered records the arrival of a segment, and returns its round-trip time. It returns 0 for a
// retransmitted segment. An acknowledgement less than minRTT after a retransmission must be for the original
// transmission, and is ignored.
func (b *scoreboard) markDelivered(seg *sentSegment, now, minRTT time.Duration) time.Duration {
	elapsed := now - seg.sent
	if seg.retransmitted && elapsed < minRTT {
		return 0
	}
	if seg.order > b.latest {
		b.latest = seg.order
		b.rtt = elapsed
	}
	if seg.retransmitted {
		return 0
	}
	return elapsed
}

// markOverdue marks segments as lost if they were sent before one that has arrived, and at least a round trip
// plus reorderWindow ago. It returns the number of newly lost bytes.
func (b *scoreboard) markOverdue(now, reorderWindow time.Duration) (newlyLost uint64) {
	b.lossCheckAt = 0
	for i := range b.sent {
		seg := &b.sent[i]
		if seg.sacked || seg.lost || seg.order > b.latest {
			continue
		}
		if left := seg.sent + b.rtt + reorderWindow - now; left > 0 {
			b.lossCheckAt = max(b.lossCheckAt, now+left+minTimeout)
			continue
		}
		seg.lost = true
		newlyLost += seg.size()
	}
	b.lost += newlyLost
	return newlyLost
}

// markLostOnRTO marks as lost the first segment, and all others that were sent at least a round trip ago, unless
// they were selectively acknowledged.
func (b *scoreboard) markLostOnRTO(now time.Duration) {
	b.lossCheckAt = 0
	for i := range b.sent {
		seg := &b.sent[i]
		if seg.sacked || seg.lost || i > 0 && seg.sent+b.rtt > now {
			continue
		}
		seg.lost = true
		b.lost += seg.size()
	}
}

// split divides a segment in two; the first has the given size.
func (b *scoreboard) split(i int, size uint64) {
	b.uncount(&b.sent[i])
	first := b.sent[i]
	first.end = first.seq + size
	b.sent[i].seq = first.end
	b.sent = slices.Insert(b.sent, i, first)
	b.count(&b.sent[i])
	b.count(&b.sent[i+1])
}

// inFlight returns the number of bytes in flight, as far as the sender knows.
func (o *sender) inFlight() uint64 {
	return o.nxt - o.una - o.scoreboard.sackedBytes - o.scoreboard.lost
}

// reorderWindow returns the time allowed for reordered segments. It is 0 during loss recovery, and while at least
// three packets are selectively acknowledged.
func (o *sender) reorderWindow() time.Duration {
	if o.una < o.recover || o.scoreboard.sackedPackets >= 3 {
		return 0
	}
	return min(o.rtt.minRTT/4, o.rtt.srtt)
}

// allows returns how many of size bytes fit into the congestion window: all of them, or a number of
// full packets. With nothing in flight, one packet always fits.
func (o *sender) allows(size uint64) uint64 {
	inFlight := o.inFlight()
	switch available := o.cwnd - min(inFlight, o.cwnd); {
	case size <= available:
		return size
	case inFlight == 0:
		return min(size, max(available/packetPayload, 1)*packetPayload)
	default:
		return available / packetPayload * packetPayload
	}
}

// retransmitLost retransmits lost segments, as far as the congestion window allows.
func (c *conn) retransmitLost() {
	o := &c.out
	if o.scoreboard.lost == 0 {
		return
	}
	mss := c.stack.net.mss(c)
	for i := 0; o.scoreboard.lost > 0 && i < len(o.scoreboard.sent); i++ {
		if !o.scoreboard.sent[i].lost {
			continue
		}
		limit := o.allows(min(o.scoreboard.sent[i].size(), mss))
		if limit == 0 {
			return
		}
		c.resend(i, limit)
	}
}

// resend retransmits a segment, or its first limit bytes.
func (c *conn) resend(i int, limit uint64) {
	o := &c.out
	now := c.stack.net.sched.Now()
	if o.scoreboard.sent[i].size() > limit {
		o.scoreboard.split(i, limit)
	}
	seg := &o.scoreboard.sent[i]
	o.scoreboard.uncount(seg)
	seg.lost = false
	seg.retransmitted = true
	seg.sent = now
	seg.order = o.scoreboard.nextOrder()
	if i == 0 {
		o.timerStart = now
	}
	from := min(seg.seq-o.una, uint64(len(o.data)))
	resent := segment{seq: seg.seq, data: o.data[from:min(seg.end-o.una, uint64(len(o.data)))]}
	resent.fin = o.fin && seg.end > o.finAt
	c.sendSegment(resent)
}
