package simnet

// Reseed reseeds the random streams of all links and rules.
func (n *Network) Reseed(seed uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.seed = seed
	for _, l := range n.links {
		l.source = *source(seed, l.rngName())
		for r, rs := range l.rules {
			rs.rng = generator(seed, r.rngName(l))
		}
	}
}

// rngName names the random stream of a link.
func (l *link) rngName() string { return "link " + l.from.name + ">" + l.to.name }

// rngName names the random stream of a rule on a link.
func (r *installedRule) rngName(l *link) string {
	return "rule " + r.Name + " " + l.from.name + ">" + l.to.name
}
