package agent_test

import (
	"fmt"
	"testing"
	"time"
)

const (
	refusalWarning = "refuses the replication token"
	tokenCheck     = 11 * time.Second // in this time each server of a secondary checks its replication token
	writeOfA       = "PUT /v1/kv/a"
)

// aclFederation is a primary datacenter with one server, and a secondary one with two, which replicate tokens.
type aclFederation struct {
	primary, leader, follower aclAgent
	replication               createdIDs // the replication token and its policy
	user                      createdIDs // a replicated token that may write the key a, and its policy
}

// federate starts both datacenters. The settings are for the secondary datacenter.
func (w *aclWorld) federate(settings string) aclFederation {
	f := aclFederation{primary: w.server(1)}
	f.replication = f.primary.grant("replication", `acl = "write"`)
	f.user = f.primary.grant("a", `key "a" { policy = "write" }`)
	replicating := fmt.Sprintf(`acl { enable_token_replication = true tokens { replication = %q } }`, f.replication.SecretID)
	f.leader = w.server(2, secondaryDC, replicating, settings)
	f.follower = w.server(3, secondaryDC, replicating, settings, `bootstrap_expect = 0 retry_join = ["10.0.0.2"]`)
	f.leader.expect(f.user.SecretID, writeOfA, 200, "true")
	return f
}

func (f aclFederation) revoke(token createdIDs) {
	f.primary.admin("DELETE /v1/acl/token/%s", token.AccessorID)
}

func (s aclAgent) setReplicationToken(secret string) {
	s.admin(`PUT /v1/agent/token/replication {"Token":%q}`, secret)
}

// endReplicationRound ends the replicator's blocking query, which still has the token that it started with.
func (f aclFederation) endReplicationRound() {
	f.primary.admin(`PUT /v1/acl/token {}`)
	time.Sleep(time.Second)
}

func TestSecondaryRefusesRevokedTokensWithoutReplication(t *testing.T) {
	for name, stopReplication := range map[string]func(aclFederation){
		"deleted token":  func(f aclFederation) { f.revoke(f.replication) },
		"deleted policy": func(f aclFederation) { f.primary.admin("DELETE /v1/acl/policy/%s", f.replication.ID) },
		"reserved word": func(f aclFederation) {
			f.leader.setReplicationToken("allow")
			f.follower.setReplicationToken("allow")
			f.endReplicationRound()
		},
		"only acl:read": func(f aclFederation) {
			f.primary.admin(`PUT /v1/acl/policy/%s {"Name":"replication","Rules":"acl = \"read\""}`, f.replication.ID)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withACLs(t, func(w *aclWorld) {
				f := w.federate("")
				valid := f.leader.admin(`PUT /v1/acl/token {"Policies":[{"Name":"a"}]}`)
				local := f.leader.admin(`PUT /v1/acl/token {"Local":true,"Policies":[{"Name":"a"}]}`)
				narrowed := f.leader.admin(`PUT /v1/acl/token {"Policies":[{"Name":"a"}]}`)
				stopReplication(f)
				f.revoke(f.user)
				f.primary.admin(`PUT /v1/acl/token/%s {}`, narrowed.AccessorID)
				time.Sleep(tokenCheck)
				for _, s := range []aclAgent{f.leader, f.follower} {
					for _, line := range []string{writeOfA, "GET /v1/kv/a", "GET /v1/kv/a?stale"} {
						s.expect(f.user.SecretID, line, 403, "ACL not found")
						s.expect(narrowed.SecretID, line, 403, "lacks permission")
						s.expect(valid.SecretID, line, 200, "")
						s.expect(local.SecretID, line, 200, "")
					}
					s.expect(f.user.SecretID, "GET /v1/agent/members", 403, "ACL not found")
				}
				time.Sleep(2 * tokenCheck)
				if n := w.warnings[f.follower.agent].count(refusalWarning); n != 1 {
					w.Errorf("the follower has logged %q %d times, want once", refusalWarning, n)
				}
			})
		})
	}
}

// The servers' checks and the replicator's retries have their own phases, so the test repairs at several times.
func TestRepairOfReplicationRevivesNoToken(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		f := w.federate("")
		setRules := func(rules string) {
			f.primary.admin(`PUT /v1/acl/policy/%s {"Name":"replication","Rules":%q}`, f.replication.ID, rules)
		}
		for phase := range 5 {
			token := f.leader.admin(`PUT /v1/acl/token {"Policies":[{"Name":"a"}]}`)
			setRules("")
			f.revoke(token)
			time.Sleep(2*tokenCheck + time.Duration(phase)*2*time.Second)
			setRules(`acl = "write"`)
			for range 25 {
				f.leader.expect(token.SecretID, "GET /v1/kv/a", 403, "ACL not found")
				time.Sleep(time.Second)
			}
		}
		// The copies count again, so a change does not wait for token_ttl.
		f.leader.expect(f.user.SecretID, writeOfA, 200, "true")
		f.leader.admin(`PUT /v1/acl/token/%s {}`, f.user.AccessorID)
		f.leader.expectDenied(f.user.SecretID, writeOfA, "'key:write'")
	})
}

func TestSecondaryWithoutReplicationUsesCopiesInAnOutage(t *testing.T) {
	for _, policy := range []string{"deny", "allow", "extend-cache"} {
		t.Run(policy, func(t *testing.T) {
			withACLs(t, func(w *aclWorld) {
				f := w.federate(fmt.Sprintf("acl { down_policy = %q }", policy))
				f.revoke(f.replication)
				time.Sleep(tokenCheck)
				f.primary.labMachine.Cut()
				const firstWait, prompt = 2500 * time.Millisecond, 500 * time.Millisecond
				for _, limit := range []time.Duration{firstWait, prompt} {
					start := time.Now()
					f.leader.expect(f.user.SecretID, writeOfA, 200, "true")
					if took := time.Since(start); took > limit {
						w.Errorf("%s takes %v while the primary is silent, want at most %v", writeOfA, took, limit)
					}
					f.leader.expectDenied(f.user.SecretID, "PUT /v1/kv/b", "'key:write'")
					time.Sleep(tokenCheck)
				}
			})
		})
	}
}

func TestEmptyPrimaryRevokesNothing(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		f := w.federate("")
		w.close(f.primary.agent)
		w.server(4, `retry_join_wan = ["10.0.0.2"]`)
		time.Sleep(2 * time.Minute)
		f.leader.expect(anonymous, "GET /v1/acl/replication", 200, "ACL not found")
		f.leader.expect(f.user.SecretID, writeOfA, 200, "true")
	})
}

func TestReplicationTokenMayBeLocalToThePrimary(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		f := w.federate("")
		local := f.primary.admin(`PUT /v1/acl/token {"Local":true,"Policies":[{"Name":"replication"}]}`)
		f.leader.setReplicationToken(local.SecretID)
		time.Sleep(tokenCheck)
		if n := w.warnings[f.leader.agent].count(refusalWarning); n != 0 {
			w.Errorf("the leader has logged %q %d times, want never", refusalWarning, n)
		}
	})
}

func TestFollowerRefusesRevokedTokensIfTheLeaderCannotReplicate(t *testing.T) {
	for name, secret := range map[string]string{"refused": unknownSecret, "missing": ""} {
		t.Run(name, func(t *testing.T) {
			withACLs(t, func(w *aclWorld) {
				f := w.federate("")
				f.leader.setReplicationToken(secret)
				f.endReplicationRound()
				f.revoke(f.user)
				time.Sleep(2 * tokenCheck) // for the leader's check, and then the follower's
				f.follower.expect(f.user.SecretID, "GET /v1/kv/a?stale", 403, "ACL not found")
				f.follower.expect(root, "GET /v1/kv/a?stale", 200, "")
			})
		})
	}
}

func TestSecondRefusalRestoresNoOldPermissions(t *testing.T) {
	for name, settings := range map[string]string{
		"async-cache":    `acl { down_policy = "async-cache" }`,
		"extend-cache":   `acl { down_policy = "extend-cache" }`,
		"within the TTL": `acl { token_ttl = "1h" }`,
	} {
		t.Run(name, func(t *testing.T) {
			withACLs(t, func(w *aclWorld) {
				f := w.federate(settings)
				setRules := func(rules string) {
					f.primary.admin(`PUT /v1/acl/policy/%s {"Name":"replication","Rules":%q}`, f.replication.ID, rules)
				}
				setRules("")
				time.Sleep(tokenCheck)
				f.leader.expect(f.user.SecretID, writeOfA, 200, "true")
				setRules(`acl = "write"`)
				time.Sleep(2 * tokenCheck)
				f.leader.admin(`PUT /v1/acl/token/%s {}`, f.user.AccessorID)
				setRules("")
				time.Sleep(tokenCheck)
				f.primary.labMachine.Cut()
				f.leader.expectDenied(f.user.SecretID, writeOfA, "'key:write'")
			})
		})
	}
}

func TestRateLimitOfThePrimaryAffectsOnlyOutdatedCopies(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		f := w.federate(`acl { token_ttl = "1s" }`)
		const create = `PUT /v1/acl/token {"Policies":[{"Name":"a"}]}`
		unused, deleted, narrowed := f.leader.admin(create), f.leader.admin(create), f.leader.admin(create)
		f.revoke(f.replication)
		f.revoke(deleted)
		f.primary.admin(`PUT /v1/acl/token/%s {}`, narrowed.AccessorID)
		time.Sleep(tokenCheck)
		f.leader.expect(f.user.SecretID, writeOfA, 200, "true")
		f.leader.expect(deleted.SecretID, writeOfA, 403, "ACL not found")
		f.leader.expectDenied(narrowed.SecretID, writeOfA, "'key:write'")

		w.close(f.primary.agent)
		time.Sleep(2 * tokenCheck) // an outage makes the secondary forget nothing
		w.server(1, `retry_join_wan = ["10.0.0.2"] limits { request_limits { mode = "enforcing" read_rate = 0 } }`)
		time.Sleep(time.Minute)
		for range 3 {
			time.Sleep(tokenCheck)
			f.leader.expect(f.user.SecretID, writeOfA, 200, "true")
			f.leader.expect(unused.SecretID, writeOfA, 200, "true")
			f.leader.expect(deleted.SecretID, writeOfA, 403, "ACL not found")
			f.leader.expect(narrowed.SecretID, writeOfA, 429, "rate limit exceeded")
		}
	})
}
