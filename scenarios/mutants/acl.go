package mutants

import "tribune/sim/detrt/overlay"

// aclMutants returns bugs of access control.
func aclMutants() []Mutant {
	const authorize = "		if err := s.authorize(ctx, c, tx, ws); err != nil {\n"
	mutant := func(name, scenario, origin, bug string, p overlay.Patch) Mutant {
		p.Name, p.Why = name, bug
		return Mutant{
			Name: name, Area: "access control", Bug: bug, Origin: origin, Scenario: scenario,
			Patches: []overlay.Patch{p},
		}
	}
	return []Mutant{
		mutant("cache-shared-by-tokens", "acl-revocation.yaml", "",
			"the agent's cache serves one token's result to another", overlay.Patch{
				File: "tribune/impl/client/cache/cache.go",
				Old:  "Token: r.Token, Filter: r.Filter,\n\t\tCache: api.CacheOptions{Permissions: r.Cache.Permissions},",
				New:  "Filter: r.Filter,",
			}),
		mutant("write-checked-once", "acl-revocation.yaml", "",
			"the state machine does not authorize a transaction, so it can succeed after its permission was revoked",
			overlay.Patch{
				File: "tribune/impl/server/authorize.go",
				Old:  "	if c.Stored == nil {\n",
				New:  "	if c.Stored == nil || t == fsm.TxnType {\n",
			}),
		mutant("token-resolved-once", "acl-revocation.yaml", "hashicorp/consul#20790",
			"a blocking query keeps the permissions that its token had at the start", overlay.Patch{
				File: "tribune/impl/server/read.go",
				Old:  authorize,
				New:  "		if previous != nil {\n		} else" + authorize,
			}),
		mutant("follower-refuses-new-token", "acl-revocation.yaml", "hashicorp/consul#11704",
			"a follower refuses a token that it does not know yet, without asking the leader", overlay.Patch{
				File: "tribune/impl/server/authorize.go",
				Old:  "			err = errUnknownHere\n",
				New:  "",
			}),
		mutant("outage-cached", "acl-outage.yaml", "",
			"a client agent that cannot refresh a token caches it as having no policies", overlay.Patch{
				File: "tribune/impl/client/aclcache/aclcache.go",
				Old:  "		old.(*entry).failed = time.Now()\n",
				New: `		e := old.(*entry)
		e.Permissions, e.Expires = acl.New(c.config.Env, e.Permissions.Accessor()), time.Now().Add(time.Hour)
`,
			}),
		mutant("event-unchecked", "acl-disabled-agent.yaml", "",
			"a client agent without acl.enabled fires events although its servers would deny them", overlay.Patch{
				File: "tribune/impl/agent/events.go",
				Old:  "TokensAreChecked: a.tokensAreChecked,",
				New:  "ViaServers: c.ACL.Enabled,",
			}),
		mutant("concurrent-bootstraps", "acl-bootstrap.yaml", "",
			"the state machine does not check that an ACL bootstrap is the first, so concurrent ones all succeed",
			overlay.Patch{
				File: "tribune/impl/fsm/aclstate/bootstrap.go",
				Old:  "checkReset(tx, b.ResetIndex); err != nil {",
				New:  "checkReset(tx, b.ResetIndex); err != nil && b.ResetIndex != 0 {",
			}),
		// A storm found this one in the agent.
		mutant("token-without-new-policy", "acl-slow-replica.yaml", "",
			"a request that has waited for the replication of its token reads the policies from before the wait", overlay.Patch{
				File: "tribune/impl/server/read.go",
				Old:  "cmp.Or(c.TokenState, tx)",
				New:  "cmp.Or(tx, c.TokenState)",
			}),
		mutant("revocation-missed-while-cut-off", "acl-primary-cut-off.yaml", "",
			"a secondary datacenter never deletes the tokens that were revoked while the primary was cut off", overlay.Patch{
				File: "tribune/impl/server/aclrepl/aclrepl.go",
				Old:  "	for _, batch := range split(changes) {\n",
				New: `	var deleted []string
	for _, id := range changes.DeleteTokens {
		if aclstate.ByAccessor(c.State.Read(), id).CreateTime.After(r.Status().LastError) {
			deleted = append(deleted, id)
		}
	}
	changes.DeleteTokens = deleted
	for _, batch := range split(changes) {
`,
			}),
	}
}
