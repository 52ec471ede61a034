package tour

import "slices"

// A stop uses one feature. The stops of a lap run at the same time, so each has objects of its own.
type stop struct {
	name   string
	visit  func(*visit)
	routes []string         // the groups of routes below /v1/ that it stands for
	needs  func(*Tour) bool // nil: any cluster has the feature
	global bool             // one visit covers all datacenters
}

// stops returns the table of stops. The comment of each function says what its stop requires.
func stops() []stop {
	return []stop{
		{name: "keys", visit: keys, routes: []string{"kv", "txn"}},
		{name: "blocking-queries", visit: blockingQueries, routes: []string{"catalog"}},
		{name: "same-answers", visit: sameAnswers},
		{name: "expiry", visit: expiry, routes: []string{"session"}},
		{name: "renewals", visit: renewals},
		{name: "semaphores", visit: semaphores},
		{name: "services", visit: services, routes: []string{"agent/service", "agent/check", "agent/health", "health"}},
		{name: "registrations", visit: registrations, routes: []string{"agent/services", "agent/checks"}},
		{name: "aliases", visit: aliases},
		{name: "prepared-queries", visit: preparedQueries, routes: []string{"query"}},
		{name: "events", visit: events, routes: []string{"event"}},
		{name: "watch-handlers", visit: watchHandlers, routes: []string{"agent/reload"}, needs: canAddWatches, global: true},
		{name: "exec", visit: remoteExec, needs: allowsExec},
		{name: "certificates", visit: certificates, routes: []string{"agent/connect", "connect"}},
		{name: "tokens", visit: revocation, routes: []string{"acl"}, needs: managesACLs, global: true},
		{name: "service-tokens", visit: serviceTokens, needs: managesACLs, global: true},
		{name: "permissions", visit: permissions, needs: managesACLs, global: true},
		{name: "logins", visit: logins, needs: managesACLs},
		{name: "refusals", visit: refusals},
		{name: "datacenters", visit: otherDatacenters, needs: isFederated},
		{name: "coordinates", visit: coordinates, routes: []string{"coordinate"}},
		{name: "operator", visit: operator, routes: []string{"operator", "snapshot", "status", "agent/members", "agent/self"}},
	}
}

// canAddWatches reports whether the tour can change the agents' configuration. In a stepwise run they read the steps' files.
func canAddWatches(t *Tour) bool { return !t.cluster.Plan.Scenario.IsStepwise() }

// allowsExec reports whether the agents that remoteExec aims at run such commands. They do unless they have a user's settings,
// or the steps' files, where a reload may have changed that.
func allowsExec(t *Tour) bool {
	refuses := func(dc *datacenter) bool { return t.cluster.Settings(dc.last()).DisableRemoteExec }
	return !t.cluster.Plan.Scenario.IsStepwise() && !slices.ContainsFunc(t.datacenters, refuses)
}

// managesACLs reports whether the cluster has ACLs, and the tour a management token. With acl_bootstrap there may be none.
func managesACLs(t *Tour) bool { return t.client.adminSecret != "" }

func isFederated(t *Tour) bool { return len(t.datacenters) > 1 }
