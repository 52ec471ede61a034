package logins

import (
	"cmp"
	"slices"
	"time"

	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/model/loginmodel"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
)

// circumstances returns what the model needs to know about a login between two observations.
func circumstances(faults base.FaultLog, m *method, k *key, j loginmodel.JWT, call, ret observation) loginmodel.Login {
	l := loginmodel.Login{JWT: j, Call: call.at, Return: ret.at, MayBeDeleted: m.mayBeDeleted}
	hasLeader := ret.leader != leader{}
	l.Key = loginmodel.Key{
		Published: k.published, Created: m.created, SameLeader: hasLeader && m.firstLeader == ret.leader,
		Outages: slices.Clone(m.outages), Slowdown: faults.Scenario.Latest(time.Second).Seconds(),
	}
	if !base.HasTimingGuarantees(faults.Scenario) {
		l.Outages = []loginmodel.Period{{Until: loginmodel.Forever}}
	}
	clockKnown := hasLeader && call.leader == ret.leader
	for _, f := range faults.Faults {
		// A server fetches keys on a timer, from a machine outside the cluster.
		if f.Effects.Any(nemesis.DelaysTimers | nemesis.ReachesClients) {
			l.Outages = append(l.Outages, loginmodel.Period{From: f.At, Until: cmp.Or(f.Until, loginmodel.Forever)})
		}
		clockKnown = clockKnown && f.At < call.at // a new fault may have moved the clock, or hidden another leader
	}
	if clockKnown {
		const margin = 10 * time.Millisecond // for the rounding of drifting clocks
		l.Earliest, l.Latest = call.clock.Add(-margin), ret.clock.Add(margin)
	}
	return l
}

// checkLogin checks the outcome of a login and the grants of its token. It returns the predicted grants.
func (c *client) checkLogin(m *method, l loginmodel.Login, got loginmodel.Outcome, grants []loginmodel.Grant) []loginmodel.Grant {
	want, wantGrants := m.Predict(l)
	switch {
	case got == loginmodel.Accepted && l.Published != (loginmodel.Period{}) && !l.MayWork(l.Call, l.Return):
		invariant.WithdrawnKeyFails.Violate(c.World, "%s accepted a login at %v, although its key was withdrawn at %v",
			m.name, l.Call, l.Published.Until)
	case got&want == 0 && want == loginmodel.Accepted:
		invariant.ValidLoginWorks.Violate(c.World, "%s refused a valid login (%v): %+v", m.name, got, l)
	case got&want == 0:
		invariant.LoginMatchesModel.Violate(c.World, "the outcome of a login through %s is %q, want %q: %+v", m.name, got, want, l)
	case got == loginmodel.Accepted && !slices.Equal(grants, wantGrants):
		invariant.LoginMatchesModel.Violate(c.World, "%s granted %q, want %q, for the claims %v and the groups %v",
			m.name, grants, wantGrants, l.Values, l.Groups)
	}
	return wantGrants
}

// checkUse checks the response to a request with a token. d counts only if the token was found.
func (c *client) checkUse(t *token, found bool, d aclmodel.Decision) {
	switch {
	case found && t.state == loggedOut:
		invariant.TokenEndsWithLogout.Violate(c.World, "the token %s was %v after its logout", t.accessor, d)
	case found && t.state == methodDeleted:
		invariant.TokenEndsWithMethod.Violate(c.World, "the token %s was %v after the deletion of its method", t.accessor, d)
	case !found && t.state == live:
		invariant.ValidLoginWorks.Violate(c.World, "the token %s is unknown after its login", t.accessor)
	case found && d.Allowed != t.rules.Allow(d.Permission, c.Plan.Scenario.Agent.ACLBootstrap):
		invariant.LoginMatchesModel.Violate(c.World, "the token %s was %v; its rules should be %v", t.accessor, d, t.rules)
	}
}

// checkOtherIndex checks the index of something that the login of t has not changed.
func (c *client) checkOtherIndex(t *token, of string, index uint64) {
	if index == t.index {
		invariant.LoginStaysLocal.Violate(c.World, "the login of the local token %s raised the index of %s to %d", t.accessor, of, index)
	}
}

// checkRemains checks what the servers list after the deletion of a method.
func (c *client) checkRemains(m *method, exists bool, rules, tokens int) {
	if exists || rules+tokens > 0 {
		invariant.TokenEndsWithMethod.Violate(c.World, "after its deletion, %s has %d tokens and %d rules (it exists: %t)",
			m.name, tokens, rules, exists)
	}
}
