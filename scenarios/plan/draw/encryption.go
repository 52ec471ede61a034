package draw

import "slices"

// encryption enables gossip encryption and TLS in one storm in three. It must run after datacenters, and replaces a
// value from the file that the generated datacenters rule out.
func (d *generator) encryption() {
	r, allowed, value := d.stream("encryption"), d.s.Encryptions(), &d.s.Agent.Encryption
	wanted := *value != "" || d.s.Storm && r.IntN(3) == 0
	if wanted && !slices.Contains(allowed, *value) {
		*value = allowed[r.IntN(len(allowed))]
	}
}
