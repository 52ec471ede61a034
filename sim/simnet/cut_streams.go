package simnet

import (
	"math"
	"math/rand/v2"
	"slices"
	"syscall"
)

// A reset at a random time falls between two messages, since most of these fit into one segment. This file ends streams within one.

// A cutter is a call of CutStreams that is in effect.
type cutter struct {
	rng  *rand.Rand
	rate float64
	cuts int
}

// CutStreams resets some of the streams between a host and others in the middle of a segment: the receiver gets only its first
// bytes. rate is the probability for each segment with data, in either direction. The function stop returns the number of cuts.
func (n *Network) CutStreams(host string, rate float64, rng *rand.Rand) (stop func() (cuts int)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	s, c := n.hosts[host], &cutter{rng: rng, rate: rate}
	s.cutters = append(s.cutters, c)
	return func() int {
		n.mu.Lock()
		defer n.mu.Unlock()
		s.cutters = slices.DeleteFunc(s.cutters, func(other *cutter) bool { return other == c })
		return c.cuts
	}
}

// maybeCut reports whether a cutter has ended the stream within a segment that has just arrived.
func (c *conn) maybeCut(seg segment) bool {
	isNext := seg.seq == c.in.nxt && len(seg.data) > 0
	if !isNext || c.peer == c.stack {
		return false
	}
	for _, cutter := range slices.Concat(c.stack.cutters, c.peer.cutters) {
		if cutter.rng.Float64() >= cutter.rate {
			continue
		}
		cutter.cuts++
		kept := len(seg.data) - cutter.drawLoss(len(seg.data))
		c.appendInOrder(segment{seq: seg.seq, data: seg.data[:kept]})
		if c.far != nil {
			c.far.fail(syscall.ECONNRESET)
		}
		c.fail(syscall.ECONNRESET)
		return true
	}
	return false
}

// drawLoss returns the number of bytes that a segment loses, from 1 to size. Each order of magnitude is equally likely, since a
// short body may follow a long header.
func (c *cutter) drawLoss(size int) int {
	return min(int(math.Pow(float64(size+1), c.rng.Float64())), size)
}
