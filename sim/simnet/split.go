package simnet

import (
	"fmt"
	"slices"

	"tribune/sim/trace"
)

// splitOneIn is the number of segments of which Network.Split cuts one, on average. If it cut all, each part would be cut again,
// and a long message would arrive in dozens of segments.
const splitOneIn = 4

// Split makes other hosts end some of their TCP segments to a host at any byte, as Linux does when a buffer or a window runs out.
// A read still returns all that has arrived, on which an edge-triggered event loop relies. Each read that ends at such a cut
// is recorded as a trace.NetShortRead.
func (n *Network) Split(host string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hosts[host].splits = true
}

// maybeSplit returns the size of the next segment, for which ready bytes could be sent.
func (c *conn) maybeSplit(ready uint64) uint64 {
	if !c.peer.splits || c.peer == c.stack {
		return ready
	}
	rng := &c.stack.net.link(c.stack, c.peer).rng
	if rng.IntN(splitOneIn) != 0 {
		return ready
	}
	size := 1 + rng.Uint64N(1+rng.Uint64N(ready)) // two draws make early cuts likelier, since headers are short
	if size < ready {
		c.out.splitAt = append(c.out.splitAt, c.out.nxt+size)
	}
	return size
}

// recordIfShort records a read that has got fewer bytes than it wanted because the sender has split a segment.
func (c *conn) recordIfShort(got, wanted int) {
	if c.far == nil || len(c.far.out.splitAt) == 0 {
		return
	}
	sender := &c.far.out
	passed, endsAtSplit := slices.BinarySearch(sender.splitAt, c.in.nxt)
	sender.splitAt = sender.splitAt[passed:]
	if endsAtSplit && got < wanted {
		n := c.stack.net
		n.rec.Record(trace.Event{
			At: n.sched.Now(), Node: c.stack.name, Kind: trace.NetShortRead, Peer: c.peer.name,
			Text: fmt.Sprintf("a read of up to %d bytes returned", wanted), Size: int64(got),
		})
	}
}
