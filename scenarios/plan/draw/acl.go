package draw

import "tribune/scenarios/spec"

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
	// Unless the file asks for logins, they only join tenants, so that half of the storms run without ACLs.
	requested := d.base.Workload.Groups[spec.Logins] > 0 || len(d.base.Explore.Groups[spec.Logins]) > 0
	if w := &d.s.Workload; w.Groups[spec.Tenants] == 0 && !requested {
		w.Groups = w.Groups.With(spec.Logins, 0)
	}
	a.ACLBootstrap = a.ACLBootstrap && len(d.s.Datacenters) == 0

	wanted := a.ACLDisabledAgent || d.s.Storm && d.stream("agent without ACLs").IntN(3) == 0
	possible := d.s.HasACLs() && d.s.Topology.Agents > 0 && !d.s.Upgrades()
	a.ACLDisabledAgent = wanted && possible
}
