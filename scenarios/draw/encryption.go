package draw

import "slices"

// encryption gives one storm in three encrypted gossip and TLS. It runs after the datacenters are generated, which
// may rule out the value in the file.
func (d *generator) encryption() {
	r, allowed, value := d.stream("encryption"), d.s.Encryptions(), &d.s.Agent.Encryption
	wanted := *value != "" || d.s.Storm && r.IntN(3) == 0
	if wanted && !slices.Contains(allowed, *value) {
		*value = allowed[r.IntN(len(allowed))]
	}
}
