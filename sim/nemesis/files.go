package nemesis

import "sync/atomic"

// fileMatched returns the flag that a disk fault sets when its pattern, Fault.File, matches a file. All injections of
// a fault share it. Missed reports a fault whose flag was never set.
func (n *Nemesis) fileMatched(s Injection) *atomic.Bool {
	if n.matched[s.ID] == nil {
		n.matched[s.ID] = new(atomic.Bool)
	}
	return n.matched[s.ID]
}

// matchedNoFile reports whether a fault was injected with a pattern that never matched.
func (n *Nemesis) matchedNoFile(id string, f Fault) bool {
	return f.File != "" && n.matched[id] != nil && !n.matched[id].Load()
}
