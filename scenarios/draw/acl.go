package draw

// acls generates the settings of access control, after the datacenters. They matter only with tenants.
func (d *generator) acls() {
	a := &d.s.Agent
	if r := d.stream("acls"); d.s.Storm {
		if r.IntN(3) == 0 {
			a.ACLBootstrap = true
		}
		if r.IntN(3) == 0 {
			a.ACLDownPolicy = "deny"
		}
	}
	a.ACLBootstrap = a.ACLBootstrap && len(d.s.Datacenters) == 0
}
