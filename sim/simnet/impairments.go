package simnet

import (
	"maps"
	"slices"
)

// Impairments are the rules that act on TCP at one moment. The zero value has none.
type Impairments struct {
	rules   []*installedRule
	cuts    Cuts
	streams map[[2]string]bool // the pairs of hosts with a connection that a rule selects by its ports
}

// Impairments returns the current impairments.
func (n *Network) Impairments() Impairments {
	i := Impairments{cuts: n.Cuts()}
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.rules) == 0 {
		return i
	}
	i.rules = slices.Clone(n.rules)
	i.streams = map[[2]string]bool{}
	for name, host := range n.hosts {
		for t, c := range host.conns {
			if c.peer == nil || c.peer == host {
				continue
			}
			ofLink := Packet{From: name, To: c.peer.name, Protocol: TCP}
			ofStream := ofLink
			ofStream.FromPort = t.local.Port()
			ofStream.ToPort = t.remote.Port()
			// Each rule is asked by itself, since a mild one for the whole link must not hide one that blocks a stream.
			selectsPorts := func(r *installedRule) bool { return r.matchesInAnyFlow(&ofStream) && !r.matchesInAnyFlow(&ofLink) }
			if slices.ContainsFunc(i.rules, selectsPorts) {
				i.streams[[2]string{name, c.peer.name}] = true
			}
		}
	}
	return i
}

func (i Impairments) match(p Packet) bool {
	return slices.ContainsFunc(i.rules, func(r *installedRule) bool { return r.matchesInAnyFlow(&p) })
}

// Equal reports whether both act on the same packets in the same way.
func (i Impairments) Equal(other Impairments) bool {
	return slices.Equal(i.rules, other.rules) && i.cuts.Equal(other.cuts) && maps.Equal(i.streams, other.streams)
}

// Affect reports whether some rule may drop, delay or copy TCP packets between two hosts, in either direction.
func (i Impairments) Affect(a, b string) bool {
	oneWay := func(from, to string) bool {
		return i.streams[[2]string{from, to}] || i.match(Packet{From: from, To: to, Protocol: TCP})
	}
	return a != b && (oneWay(a, b) || oneWay(b, a))
}

// Separate reports whether no TCP connection between two hosts works.
func (i Impairments) Separate(a, b string) bool { return a != b && i.cuts.separate(TCP, a, b) }
