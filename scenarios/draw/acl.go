package draw

// acls generates the ACL settings of a storm, which matter only if ACLs are enabled. In any scenario with several
// datacenters it disables acl_bootstrap, which needs a single one, so it must run after d.datacenters.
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
