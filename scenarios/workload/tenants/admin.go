package tenants

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/workload/base"
	"tribune/sim/trace"
)

const managementPolicyID = "00000000-0000-0000-0000-000000000001"

// names returns the names of the tenant's keys, which are also those of its services.
func (t *tenant) names() []string {
	return []string{t.prefix() + "a", t.prefix() + "ab", t.prefix() + "b"}
}

func (t *tenant) prefix() string { return t.Name + "-" }

func (t *tenant) anyName() string { return t.names()[t.Rand.IntN(len(t.names()))] }

// watchedName returns the name of a key and a service that all the tenant's tokens may read.
func (t *tenant) watchedName() string { return "watched-" + t.Name }

func (t *tenant) randomRules(n int) (rules aclmodel.Rules) {
	for _, resource := range []string{"key", "service"} {
		for range n {
			r := aclmodel.Rule{Resource: resource, Name: t.anyName(), Prefix: t.Rand.IntN(2) == 0}
			if t.Rand.IntN(3) == 0 {
				r.Name, r.Prefix = t.prefix(), true
			}
			r.Level = []aclmodel.Level{aclmodel.Read, aclmodel.Write, aclmodel.Write, aclmodel.Deny}[t.Rand.IntN(4)]
			rules = append(rules, r)
		}
	}
	return rules
}

// retryUntilSuccess repeats a step until it succeeds, and reports whether it did before ctx ended.
func retryUntilSuccess(ctx context.Context, step func(context.Context) error) bool {
	for ; ctx.Err() == nil; base.Sleep(ctx, base.RetryDelay) {
		if step(ctx) == nil {
			return true
		}
	}
	return false
}

func errorContains(err error, text string) bool {
	return err != nil && strings.Contains(err.Error(), text)
}

func (t *tenant) adminOptions(ctx context.Context) *api.WriteOptions {
	return (&api.WriteOptions{Token: t.AdminSecret}).WithContext(ctx)
}

func (t *tenant) setUp(ctx context.Context) bool {
	t.baseRules = append(t.randomRules(1),
		aclmodel.Rule{Resource: "node", Prefix: true, Level: aclmodel.Read},
		aclmodel.Rule{Resource: "event", Name: forbiddenEvent, Level: aclmodel.Deny},
		aclmodel.Rule{Resource: "key", Name: t.watchedName(), Level: aclmodel.Read},
		aclmodel.Rule{Resource: "service", Name: t.watchedName(), Level: aclmodel.Read})
	// The data are created before the tenant's tokens, so any state of the primary datacenter that has one of
	// those, however stale, has all the data.
	return retryUntilSuccess(ctx, t.bootstrap) && retryUntilSuccess(ctx, t.findManagementSecret) &&
		retryUntilSuccess(ctx, t.createData) && retryUntilSuccess(ctx, t.createPermanentToken)
}

// bootstrap requests the first management token. It returns nil if the response shows that the token exists,
// whoever created it.
func (t *tenant) bootstrap(ctx context.Context) error {
	w, agentIndex := t.group, t.agentIn(0)
	// The secret is chosen here, so that the token can be found if the response is lost.
	secret := fmt.Sprintf("b0075700-0000-4000-8000-%012d", len(w.bootstrapSecrets))
	w.bootstrapSecrets = append(w.bootstrapSecrets, secret)
	_, err := t.APIs[agentIndex].Raw().Write("/v1/acl/bootstrap", api.BootstrapRequest{BootstrapSecret: secret}, nil,
		new(api.WriteOptions).WithContext(ctx))
	t.World.Recordf(trace.Op, t.Name, t.Endpoints[agentIndex], "bootstrap %s: %v", secret, err)
	switch {
	case err == nil:
		w.bootstrapped = append(w.bootstrapped, secret)
		w.checkManagement(nil)
	case !errorContains(err, "bootstrap no longer allowed"):
		return err
	}
	return nil
}

// findManagementSecret finds the secret of the management token, by trying the known secret, if any, and that of
// each bootstrap request.
func (t *tenant) findManagementSecret(ctx context.Context) error {
	w, acl := t.group, t.APIs[t.agentIn(0)].ACL()
	for _, secret := range append([]string{w.AdminSecret}, w.bootstrapSecrets...) {
		q := (&api.QueryOptions{Token: secret, RequireConsistent: true}).WithContext(ctx)
		listed, _, err := acl.TokenListFiltered(api.ACLTokenFilterOptions{Policy: managementPolicyID}, q)
		if errorContains(err, textNotFound) || errorContains(err, textDenied) {
			continue
		}
		if err == nil {
			w.checkManagement(listed)
			w.AdminSecret = listed[0].SecretID
		}
		return err
	}
	return errors.New("no known secret is that of a management token")
}

func (t *tenant) registration(service string) *api.CatalogRegistration {
	return &api.CatalogRegistration{
		Node: base.ExternalPrefix + t.Name, Address: "192.0.2.1", SkipNodeUpdate: true,
		Service: &api.AgentService{Service: service},
	}
}

func (t *tenant) createData(ctx context.Context) error {
	agent := t.APIs[t.agentIn(0)]
	for _, name := range t.names() {
		if _, err := agent.Catalog().Register(t.registration(name), t.adminOptions(ctx)); err != nil {
			return err
		}
		if _, err := agent.KV().Put(&api.KVPair{Key: name}, t.adminOptions(ctx)); err != nil {
			return err
		}
	}
	return nil
}

func (t *tenant) createPermanentToken(ctx context.Context) error {
	agentIndex := t.agentIn(0)
	policy, _, err := t.APIs[agentIndex].ACL().PolicyCreate(
		&api.ACLPolicy{Name: t.NewValue(), Rules: t.baseRules.String()}, t.adminOptions(ctx))
	if err != nil {
		return err
	}
	t.basePolicy = &api.ACLLink{ID: policy.ID}
	t.permanent, err = t.createToken(ctx, agentIndex, &api.ACLToken{}, nil)
	return err
}

// createToken creates a token that links to the base policy, and whose other links have the given rules.
func (t *tenant) createToken(ctx context.Context, agentIndex int, request *api.ACLToken,
	rules aclmodel.Rules) (*token, error) {
	v := aclmodel.Version{Exists: true, Rules: slices.Concat(t.baseRules, rules), Called: t.World.Now()}
	request.Policies = append(request.Policies, t.basePolicy)
	created, _, err := t.APIs[agentIndex].ACL().TokenCreate(request, t.adminOptions(ctx))
	if err != nil {
		t.World.Recordf(trace.Op, t.Name, t.Endpoints[agentIndex], "create a token: %v", err)
		return nil, err
	}
	v.Acknowledged, v.Index = t.World.Now(), created.ModifyIndex
	tok := &token{accessor: created.AccessorID, secret: created.SecretID, links: countLinks(request)}
	tok.History = aclmodel.History{DefaultAllow: t.Plan.Scenario.Agent.ACLBootstrap, Versions: []aclmodel.Version{v}}
	if request.Local {
		tok.home = t.home
	}
	t.World.Recordf(trace.Op, t.Name, t.Endpoints[agentIndex], "create token %s as %v", tok.accessor, v)
	return tok, nil
}

// cycleToken creates a token, changes its rules up to three times unless it is local, and deletes it. Requests that
// race with these changes run as goroutines of the wait group users.
func (t *tenant) cycleToken(ctx context.Context, users *sync.WaitGroup) {
	if t.home > 0 {
		if tok, err := t.createToken(ctx, t.agentIn(t.home), &api.ACLToken{Local: true}, nil); err == nil {
			t.issue(ctx, users, tok)
			t.revoke(ctx, users, tok)
		}
		return
	}
	agentIndex, rules := t.agentFor(0), t.randomRules(2)
	acl := t.APIs[agentIndex].ACL()
	policy, _, err := acl.PolicyCreate(&api.ACLPolicy{Name: t.NewValue(), Rules: rules.String()}, t.adminOptions(ctx))
	if err != nil {
		return
	}
	defer acl.PolicyDelete(policy.ID, t.adminOptions(ctx)) // cleanup only, so errors do not matter
	request := &api.ACLToken{Policies: []*api.ACLLink{{ID: policy.ID}}}
	if t.Rand.IntN(2) == 0 {
		role, _, err := acl.RoleCreate(&api.ACLRole{Name: policy.Name, Policies: request.Policies}, t.adminOptions(ctx))
		if err != nil {
			return
		}
		defer acl.RoleDelete(role.ID, t.adminOptions(ctx))
		request = &api.ACLToken{Roles: []*api.ACLLink{{ID: role.ID}}}
	}
	if tok, err := t.createToken(ctx, agentIndex, request, rules); err == nil {
		t.issue(ctx, users, tok)
		t.changeRules(ctx, users, tok, policy)
		t.revoke(ctx, users, tok)
	}
}

// issue gives a new token to the users, and tries it at once.
func (t *tenant) issue(ctx context.Context, users *sync.WaitGroup, tok *token) {
	t.issued = append(t.issued, tok)
	users.Go(func() { t.useToken(ctx, tok) })
	agentIndex := t.agentFor(tok.home)
	users.Go(func() { t.readSelf(ctx, tok, agentIndex) })
	for _, name := range t.names() { // the agent caches the token's first resolution, which must have all its rules
		users.Go(func() { t.use(ctx, tok, agentIndex, agentHealthRequest, name) })
	}
}

// changeRules rewrites a token's policy up to three times. It stops after an error, since that
// change could still take effect after the next.
func (t *tenant) changeRules(ctx context.Context, users *sync.WaitGroup, tok *token, policy *api.ACLPolicy) {
	for range t.Rand.IntN(4) {
		t.Pause(ctx, changePause)
		agentIndex, rules := t.agentFor(0), t.randomRules(2)
		for _, name := range t.names() {
			users.Go(func() {
				// Time the transaction so that it is likely to follow the change directly in the log.
				t.Pause(ctx, t.Plan.Scenario.Disk.Sync.Duration+100*time.Microsecond)
				t.use(ctx, tok, agentIndex, txnRequest, name)
			})
		}
		v := t.addVersion(tok, aclmodel.Version{Exists: true, Rules: slices.Concat(t.baseRules, rules)})
		policy.Rules = rules.String()
		updated, _, err := t.APIs[agentIndex].ACL().PolicyUpdate(policy, t.adminOptions(ctx))
		if err == nil {
			v.Acknowledged, v.Index = t.World.Now(), updated.ModifyIndex
		}
		t.World.Recordf(trace.Op, t.Name, t.Endpoints[agentIndex], "change token %s to %v: %v", tok.accessor, *v, err)
		if err != nil {
			return
		}
	}
}

// addVersion adds a version to a token's history. The pointer is valid until the next call.
func (t *tenant) addVersion(tok *token, v aclmodel.Version) *aclmodel.Version {
	v.Called = t.World.Now()
	tok.Versions = append(tok.Versions, v)
	return &tok.Versions[len(tok.Versions)-1]
}

// revoke starts a blocking query with a token, pauses, and deletes the token.
func (t *tenant) revoke(ctx context.Context, users *sync.WaitGroup, tok *token) {
	users.Go(func() { t.use(ctx, tok, t.agentFor(tok.home), blockingRequest, t.watchedName()) })
	t.Pause(ctx, changePause)
	v := t.addVersion(tok, aclmodel.Version{})
	if !retryUntilSuccess(ctx, func(ctx context.Context) error { return t.deleteToken(ctx, tok) }) {
		return
	}
	v.Acknowledged = t.World.Now()
	users.Go(func() { t.useToken(ctx, tok) })
	if t.Rand.IntN(2) == 0 {
		// Write data that the blocking query must not receive. After an error the index is 0, which means unknown.
		q := (&api.QueryOptions{Token: t.AdminSecret}).WithContext(ctx)
		v.Index, _ = t.setKey(t.APIs[t.agentIn(tok.home)], t.watchedName(), q)
	}
}

func (t *tenant) deleteToken(ctx context.Context, tok *token) error {
	agentIndex, call := t.agentFor(tok.home), t.World.Now()
	_, err := t.APIs[agentIndex].ACL().TokenDelete(tok.accessor, t.adminOptions(ctx))
	t.World.Recordf(trace.Op, t.Name, t.Endpoints[agentIndex], "delete token %s: %v", tok.accessor, err)
	if err == nil || errorContains(err, "Cannot find token") { // if it is gone, an earlier attempt succeeded
		return nil
	}
	if ctx.Err() == nil {
		t.checkFailedDeletion(faultLog{t.FaultLog()}, tok, t.Endpoints[agentIndex], call, err)
	}
	return err
}
