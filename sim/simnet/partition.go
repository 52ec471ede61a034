package simnet

import "slices"

// Between matches packets between two sets of hosts, in both directions.
func Between(a, b []string) Match {
	forth := OneWay(a, b)
	back := OneWay(b, a)
	return func(p *Packet) bool { return forth(p) || back(p) }
}

// OneWay matches packets from one set of hosts to another.
func OneWay(from, to []string) Match {
	senders := setOf(from)
	receivers := setOf(to)
	return func(p *Packet) bool { return senders[p.From] && receivers[p.To] }
}

func setOf(hosts []string) map[string]bool {
	set := make(map[string]bool, len(hosts))
	for _, host := range hosts {
		set[host] = true
	}
	return set
}

// Groups matches packets between hosts of different groups, which are the packets that a partition
// drops. It ignores hosts in no group.
func Groups(groups ...[]string) Match {
	groupOf := map[string]int{}
	for i, g := range groups {
		for _, host := range g {
			groupOf[host] = i + 1
		}
	}
	return func(p *Packet) bool { a, b := groupOf[p.From], groupOf[p.To]; return a != 0 && b != 0 && a != b }
}

// Bridge splits each set of hosts in half, and matches packets between all first and all second halves. The host
// bridge is in no half, so it reaches all hosts.
func Bridge(bridge string, sets ...[]string) Match {
	var first, second []string
	for _, hosts := range sets {
		rest := slices.DeleteFunc(slices.Clone(hosts), func(h string) bool { return h == bridge })
		first = append(first, rest[:len(rest)/2]...)
		second = append(second, rest[len(rest)/2:]...)
	}
	return Groups(first, second)
}

// Ring arranges hosts in a ring and matches packets between hosts that are too far apart in it. Each host reaches
// equally many neighbours on each side, the fewest with which it forms a majority. With four or more hosts, no two
// reach the same majority; with fewer, no packet matches.
func Ring(hosts []string) Match {
	position := map[string]int{}
	for i, h := range hosts {
		position[h] = i + 1
	}
	reach := (len(hosts)/2 + 1) / 2 // neighbours on either side; with the host itself, a majority
	return func(p *Packet) bool {
		a := position[p.From]
		b := position[p.To]
		if a == 0 || b == 0 {
			return false
		}
		d := (a - b + len(hosts)) % len(hosts)
		return min(d, len(hosts)-d) > reach
	}
}

// Of restricts a match to a protocol. If m is nil, all packets of the protocol match.
func Of(protocol Protocol, m Match) Match {
	return func(p *Packet) bool { return p.Protocol == protocol && (m == nil || m(p)) }
}

// Streams matches the packets of the TCP connections that the given hosts have now, but not those of later ones.
func (n *Network) Streams(hosts ...string) Match {
	n.mu.Lock()
	defer n.mu.Unlock()
	type end struct {
		host string
		port uint16
	}
	existing := map[[2]end]bool{}
	for _, name := range hosts {
		for t, c := range n.hosts[name].conns {
			local, remote := end{name, t.local.Port()}, end{c.peer.name, t.remote.Port()}
			existing[[2]end{local, remote}] = true
			existing[[2]end{remote, local}] = true
		}
	}
	return Of(TCP, func(p *Packet) bool { return existing[[2]end{{p.From, p.FromPort}, {p.To, p.ToPort}}] })
}
