package tenants

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/cluster"
	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
)

// propagationTime is the time in which, without faults, a change reaches all servers of all datacenters.
const propagationTime = 2 * time.Second

// checkManagement checks that there is only one management token: the listed tokens, w.AdminSecret and the tokens
// of all acknowledged bootstraps must have the same secret.
func (w *workload) checkManagement(listed []*api.ACLTokenListEntry) {
	secrets := slices.Clone(w.bootstrapped)
	if w.AdminSecret != "" {
		secrets = append(secrets, w.AdminSecret)
	}
	for _, token := range listed {
		secrets = append(secrets, token.SecretID)
	}
	slices.Sort(secrets)
	if secrets = slices.Compact(secrets); len(secrets) > 1 {
		invariant.SingleBootstrap.Violate(w.World, "there are management tokens with the secrets %v", secrets)
	}
}

func (t *tenant) checkFailedDeletion(faults faultLog, tok *token, agent string, call time.Duration, err error) {
	if spec.DatacenterOf(agent) == tok.home && !base.HasEncryptionOutages(faults.Scenario) &&
		faults.DatacenterHealthy(tok.home, call) {
		invariant.RevocationAvailable.Violate(t.World,
			"%s could not delete token %s, although its datacenter had no recent fault: %v",
			agent, tok.accessor, err)
	}
}

// readSelf lets a token read itself, and checks the response.
func (t *tenant) readSelf(ctx context.Context, tok *token, agentIndex int) {
	self, _, err := t.APIs[agentIndex].ACL().TokenReadSelf((&api.QueryOptions{Token: tok.secret}).WithContext(ctx))
	isRevoked := !tok.Versions[len(tok.Versions)-1].Exists // its policy and its role are deleted next
	if err == nil && !isRevoked {
		t.checkLinks(tok, t.Endpoints[agentIndex], self)
	}
}

// checkLinks checks that an agent shows all policies and roles of a token, even if it had to wait for their replication.
func (t *tenant) checkLinks(tok *token, agent string, shown *api.ACLToken) {
	if got := countLinks(shown); got != tok.links {
		invariant.PermissionsMatchRules.Violate(t.World, "%s shows token %s with %d policies and roles, want %d",
			agent, tok.accessor, got, tok.links)
	}
}

func countLinks(t *api.ACLToken) int { return len(t.Policies) + len(t.Roles) }

func (t *tenant) checkUses() {
	uses := t.unchecked
	t.unchecked = nil
	for _, u := range uses {
		t.checkUse(faultLog{t.FaultLog()}, u)
	}
}

func (t *tenant) checkUse(faults faultLog, u tokenUse) {
	quiet := faults.quiet(u.call, u.Return)
	if u.downPolicy && quiet {
		invariant.ValidTokenWorks.Violate(t.World, "%v; the down policy applied without an outage", u)
	}
	// With extend-cache, an agent that has not cached the token falls back to the default policy during an outage.
	// If that is "allow", the response does not show the fallback.
	mayFallBack := u.mode == modeAgent && !quiet && u.token.DefaultAllow && faults.extendsCache()
	if u.downPolicy || mayFallBack && !u.NotFound && u.Decisions[0].Allowed {
		return
	}
	u.Cutoff = faults.cutoff(u)
	if u.inOtherDatacenter() {
		u.Index = 0 // the index is from a different datacenter's log, so it cannot be compared
	}
	switch result, possible := u.token.Check(u.Response); result {
	case aclmodel.WrongPermissions:
		invariant.PermissionsMatchRules.Violate(t.World, "%v; the token was %v", u, possible)
	case aclmodel.Outdated:
		invariant.RevocationTakesEffect.Violate(t.World, "%v; by then the token was %v", u, possible)
	case aclmodel.Missing:
		invariant.ValidTokenWorks.Violate(t.World, "%v; the token was %v", u, possible)
	}
	last := u.token.Versions[len(u.token.Versions)-1]
	if u.blocks && quiet && !last.Exists && last.Acknowledged != 0 && u.Return > last.Acknowledged+propagationTime {
		invariant.RevocationEndsQueries.Violate(t.World, "%v; the token's deletion was acknowledged at %v",
			u, last.Acknowledged)
	}
}

// inOtherDatacenter reports whether the request went to a datacenter other than the token's home.
func (u tokenUse) inOtherDatacenter() bool { return spec.DatacenterOf(u.agent) != u.token.home }

// faultLog adds the guarantees about tokens to those of a fault log.
type faultLog struct{ base.FaultLog }

// cutoff returns the time before which all acknowledged changes must show in a response. It turns the rules of
// docs/reference/permissions.md into time bounds, and is 0 or negative if no bound applies.
func (l faultLog) cutoff(u tokenUse) time.Duration {
	const instant = 1 // a request may follow an acknowledgment without virtual time passing
	s, quiet := l.Scenario, l.quiet(u.call, u.Return)
	isConfirmed := u.mode == modeConsistent || u.mode == modeDefault && !u.blocks && s.ConfirmsDefaultReads()
	current := u.NotFound || isConfirmed // only a confirmed leader declares a token unknown
	switch {
	case current && !u.inOtherDatacenter(), u.NotFound && quiet:
		return u.call + instant
	case quiet && (u.mode == modeAgent || u.mode == modeCached):
		return u.call - propagationTime - s.Latest(cluster.TokenTTL)
	case quiet && u.inOtherDatacenter():
		return u.call - propagationTime
	case current: // a secondary datacenter keeps what it had before the faults
		return l.lastQuiet(u.call) - propagationTime
	case u.inOtherDatacenter() || !l.LeasesHold():
		return 0
	}
	stepDownTime := s.Latest(2 * s.Checks.Lag.Duration) // Lag is about one leader lease by default; 2 adds a margin
	switch {
	case u.mode == modeDefault:
		return u.call - stepDownTime
	case u.mode == modeStale && u.meta != nil:
		return u.call - stepDownTime - s.Latest(u.meta.LastContact)
	case u.mode == modeAgent && !l.extendsCache():
		return u.call - stepDownTime - s.Latest(cluster.TokenTTL)
	}
	return 0
}

func (l faultLog) extendsCache() bool { return l.Scenario.Agent.ACLDownPolicy != "deny" }

// quiet reports whether, between two times, all datacenters had started and recovered from all faults. It is
// always false unless base.HasTimingGuarantees and ReplicaReady hold and the encryption workload causes no outages.
func (l faultLog) quiet(from, to time.Duration) bool {
	s := l.Scenario
	return base.HasTimingGuarantees(s) && !base.HasEncryptionOutages(l.Scenario) && from >= l.FederationTime() && l.ReplicaReady() &&
		!slices.ContainsFunc(l.Faults, func(f nemesis.FaultRecord) bool {
			return f.At <= to && base.LastedUntil(f, from-s.Recovery.Write.Duration-cluster.TokenTTL)
		})
}

// lastQuiet returns the latest time, up to before, at which a fault ended a quiet period, or 0 if there is none.
func (l faultLog) lastQuiet(before time.Duration) (end time.Duration) {
	for _, f := range l.Faults {
		if f.At <= before && l.quiet(f.At-1, f.At-1) {
			end = max(end, f.At)
		}
	}
	return end
}
