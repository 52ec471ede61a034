package draw

// acls generates the ACL settings, which matter only if ACLs are enabled. It must run after datacenters, since
// acl_bootstrap needs a single datacenter.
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
