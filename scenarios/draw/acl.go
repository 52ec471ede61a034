package draw

// acls draws the settings of access control, after the datacenters and the groups of clients.
func (d *generator) acls() {
	a := &d.s.Agent
	if r := d.stream("acls"); d.s.Storm && d.s.HasACLs() {
		if r.IntN(3) == 0 && d.s.Workload.Groups["savers"] == 0 { // snapshots need a default token
			a.ACLBootstrap = true
		}
		if r.IntN(3) == 0 {
			a.ACLDownPolicy = "deny"
		}
	}
	a.ACLBootstrap = a.ACLBootstrap && len(d.s.Datacenters) == 0
}
