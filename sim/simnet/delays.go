package simnet

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Delays are the rules that add to the latency of links at one moment: those of Slow, Reorder and Throttle. The zero
// value has none.
type Delays struct {
	packet Packet
	rules  []*installedRule
}

// Delays returns the current delays of a packet.
func (n *Network) Delays(p Packet) Delays {
	n.mu.Lock()
	defer n.mu.Unlock()
	d := Delays{packet: p}
	for _, r := range n.rules {
		if r.delays && r.matches(&d.packet) {
			d.rules = append(d.rules, r)
		}
	}
	return d
}

// Equal reports whether both consist of the same rules.
func (d Delays) Equal(other Delays) bool { return slices.Equal(d.rules, other.rules) }

// Draw returns a delay of the packet on an otherwise idle link. It does not affect the network.
func (d Delays) Draw(random *rand.Rand) time.Duration {
	var sum time.Duration
	for _, r := range d.rules {
		packet := d.packet
		decide := r.Start()
		sum += decide(&packet, 0, random).delay
	}
	return sum
}
