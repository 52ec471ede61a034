package simnet

import (
	"math/rand/v2"
	"time"
)

// Reject is like Block, but the receiving host answers TCP with a reset, as with iptables' REJECT --reject-with tcp-reset.
// So a dial is refused, and a connection breaks as soon as it sends.
func Reject(name string, m Match) Rule {
	r := Block(name, m)
	r.rejects = true
	r.Start = stateless(func(p *Packet, _ time.Duration, _ *rand.Rand) Verdict {
		if p.Protocol == TCP {
			return Pass() // as far as Network.rejects
		}
		return Drop()
	})
	return r
}

// rejects reports whether a TCP packet that has arrived gets a reset. The caller holds the lock.
func (n *Network) rejects(p *Packet) bool {
	for _, r := range n.rules {
		if !r.rejects || p.From == p.To || !r.matches(p) {
			continue
		}
		if r.OnEffect != nil {
			r.OnEffect()
		}
		return true
	}
	return false
}
