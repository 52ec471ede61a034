package simnet

import "slices"

// Cuts are the rules that drop all of their packets at one moment, such as partitions and flapping links that are down.
// The zero value has none.
type Cuts struct{ rules []*installedRule }

// Cuts returns the current cuts.
func (n *Network) Cuts() Cuts {
	n.mu.Lock()
	defer n.mu.Unlock()
	var c Cuts
	for _, r := range n.rules {
		if r.dropsAll != nil && r.dropsAll(n.sched.Now()) {
			c.rules = append(c.rules, r)
		}
	}
	return c
}

// Equal reports whether both consist of the same rules.
func (c Cuts) Equal(other Cuts) bool { return slices.Equal(c.rules, other.rules) }

// Separate reports whether two hosts can exchange packets neither by TCP nor by UDP. A cut in one direction suffices.
// Rules for single connections do not count.
func (c Cuts) Separate(a, b string) bool { return c.separate(TCP, a, b) && c.separate(UDP, a, b) }

func (c Cuts) separate(p Protocol, a, b string) bool {
	return slices.ContainsFunc(c.rules, func(r *installedRule) bool {
		return r.matches(&Packet{From: a, To: b, Protocol: p}) || r.matches(&Packet{From: b, To: a, Protocol: p})
	})
}
