package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/internal/aclmodel"
	"tribune/sim/trace"
)

const managementPolicyID = "00000000-0000-0000-0000-000000000001"

// names returns the names of the tenant's keys, which are also those of its services.
func (t *tenant) names() []string {
	return []string{t.prefix() + "a", t.prefix() + "ab", t.prefix() + "b"}
}

func (t *tenant) prefix() string { return t.name + "-" }

func (t *tenant) anyName() string { return t.names()[t.rng.IntN(len(t.names()))] }

// watched returns the name of a key and a service that all the tenant's tokens may read.
func (t *tenant) watched() string { return "watched-" + t.name }

func (t *tenant) randomRules(n int) (rules aclmodel.Rules) {
	for _, resource := range []string{"key", "service"} {
		for range n {
			r := aclmodel.Rule{Resource: resource, Name: t.anyName(), Prefix: t.rng.IntN(2) == 0}
			if t.rng.IntN(3) == 0 {
				r.Name, r.Prefix = t.prefix(), true
			}
			r.Level = []aclmodel.Level{aclmodel.Read, aclmodel.Write, aclmodel.Write, aclmodel.Deny}[t.rng.IntN(4)]
			rules = append(rules, r)
		}
	}
	return rules
}

// retryUntilSuccess repeats a step until it succeeds, and reports whether it did before ctx ended.
func retryUntilSuccess(ctx context.Context, step func(context.Context) error) bool {
	for ; ctx.Err() == nil; sleep(ctx, retryEvery) {
		if step(ctx) == nil {
			return true
		}
	}
	return false
}

func mentions(err error, text string) bool { return err != nil && strings.Contains(err.Error(), text) }

func (t *tenant) asManager(ctx context.Context) *api.WriteOptions {
	return (&api.WriteOptions{Token: t.management}).WithContext(ctx)
}

func (t *tenant) setUp(ctx context.Context) bool {
	t.baseRules = append(t.randomRules(1),
		aclmodel.Rule{Resource: "node", Prefix: true, Level: aclmodel.Read},
		aclmodel.Rule{Resource: "key", Name: t.watched(), Level: aclmodel.Read},
		aclmodel.Rule{Resource: "service", Name: t.watched(), Level: aclmodel.Read})
	// The data come before the tokens, so even a stale state that has a token has all data.
	return retryUntilSuccess(ctx, t.bootstrap) && retryUntilSuccess(ctx, t.findManagement) && retryUntilSuccess(ctx, t.createData) &&
		retryUntilSuccess(ctx, t.createPermanent)
}

// bootstrap requests the first management token. It returns nil if that token exists afterwards, whoever created it.
func (t *tenant) bootstrap(ctx context.Context) error {
	w, at := t.group, t.agentIn(0)
	// The secret is chosen here, so that the token can be found if the response is lost.
	secret := fmt.Sprintf("b0075700-0000-4000-8000-%012d", len(w.bootstrapSecrets))
	w.bootstrapSecrets = append(w.bootstrapSecrets, secret)
	_, err := t.servers[at].Raw().Write("/v1/acl/bootstrap", api.BootstrapRequest{BootstrapSecret: secret}, nil,
		new(api.WriteOptions).WithContext(ctx))
	t.World.Recordf(trace.Op, t.name, t.agents[at], "bootstrap %s: %v", secret, err)
	switch {
	case err == nil:
		w.bootstrapped = append(w.bootstrapped, secret)
		w.checkManagement(nil)
	case !mentions(err, "bootstrap no longer allowed"):
		return err
	}
	return nil
}

// findManagement finds the secret of the management token, by trying that of each bootstrap request.
func (t *tenant) findManagement(ctx context.Context) error {
	w, acl := t.group, t.servers[t.agentIn(0)].ACL()
	for _, secret := range append([]string{w.management}, w.bootstrapSecrets...) {
		q := (&api.QueryOptions{Token: secret, RequireConsistent: true}).WithContext(ctx)
		listed, _, err := acl.TokenListFiltered(api.ACLTokenFilterOptions{Policy: managementPolicyID}, q)
		if mentions(err, textNotFound) || mentions(err, textDenied) {
			continue
		}
		if err == nil {
			w.checkManagement(listed)
			w.management = listed[0].SecretID
		}
		return err
	}
	return errors.New("no management token exists")
}

func (t *tenant) registration(service string) *api.CatalogRegistration {
	return &api.CatalogRegistration{
		Node: externalNode + t.name, Address: "192.0.2.1", SkipNodeUpdate: true, Service: &api.AgentService{Service: service},
	}
}

func (t *tenant) createData(ctx context.Context) error {
	agent := t.servers[t.agentIn(0)]
	for _, name := range t.names() {
		if _, err := agent.Catalog().Register(t.registration(name), t.asManager(ctx)); err != nil {
			return err
		}
		if _, err := agent.KV().Put(&api.KVPair{Key: name}, t.asManager(ctx)); err != nil {
			return err
		}
	}
	return nil
}

func (t *tenant) createPermanent(ctx context.Context) error {
	at := t.agentIn(0)
	policy, _, err := t.servers[at].ACL().PolicyCreate(&api.ACLPolicy{Name: t.value(), Rules: t.baseRules.String()},
		t.asManager(ctx))
	if err != nil {
		return err
	}
	t.basePolicy = &api.ACLLink{ID: policy.ID}
	t.permanent, err = t.createToken(ctx, at, &api.ACLToken{}, nil)
	return err
}

// createToken creates a token that links to the base policy, and whose other links have the given rules.
func (t *tenant) createToken(ctx context.Context, at int, request *api.ACLToken, rules aclmodel.Rules) (*token, error) {
	v := aclmodel.Version{Exists: true, Rules: slices.Concat(t.baseRules, rules), Called: t.World.Now()}
	request.Policies = append(request.Policies, t.basePolicy)
	created, _, err := t.servers[at].ACL().TokenCreate(request, t.asManager(ctx))
	if err != nil {
		t.World.Recordf(trace.Op, t.name, t.agents[at], "create a token: %v", err)
		return nil, err
	}
	v.Acknowledged, v.Index = t.World.Now(), created.ModifyIndex
	k := &token{accessor: created.AccessorID, secret: created.SecretID}
	k.History = aclmodel.History{DefaultAllow: t.Plan.Scenario.Agent.ACLBootstrap, Versions: []aclmodel.Version{v}}
	if request.Local {
		k.home = t.home
	}
	t.World.Recordf(trace.Op, t.name, t.agents[at], "create token %s as %v", k.accessor, v)
	return k, nil
}

// cycleToken takes a new token from its creation to its deletion. It starts requests that race with the changes
// as goroutines of the wait group users.
func (t *tenant) cycleToken(ctx context.Context, users *sync.WaitGroup) {
	if t.home > 0 {
		if k, err := t.createToken(ctx, t.agentIn(t.home), &api.ACLToken{Local: true}, nil); err == nil {
			t.handOut(ctx, users, k)
			t.revoke(ctx, users, k)
		}
		return
	}
	at, rules := t.agentFor(0), t.randomRules(2)
	acl := t.servers[at].ACL()
	policy, _, err := acl.PolicyCreate(&api.ACLPolicy{Name: t.value(), Rules: rules.String()}, t.asManager(ctx))
	if err != nil {
		return
	}
	defer acl.PolicyDelete(policy.ID, t.asManager(ctx)) // cleanup only, so errors do not matter
	request := &api.ACLToken{Policies: []*api.ACLLink{{ID: policy.ID}}}
	if t.rng.IntN(2) == 0 {
		role, _, err := acl.RoleCreate(&api.ACLRole{Name: policy.Name, Policies: request.Policies}, t.asManager(ctx))
		if err != nil {
			return
		}
		defer acl.RoleDelete(role.ID, t.asManager(ctx))
		request = &api.ACLToken{Roles: []*api.ACLLink{{ID: role.ID}}}
	}
	if k, err := t.createToken(ctx, at, request, rules); err == nil {
		t.handOut(ctx, users, k)
		t.changeRules(ctx, users, k, policy)
		t.revoke(ctx, users, k)
	}
}

// handOut gives a new token to the users, and tries it at once.
func (t *tenant) handOut(ctx context.Context, users *sync.WaitGroup, k *token) {
	t.issued = append(t.issued, k)
	users.Go(func() { t.useToken(ctx, k) })
	at := t.agentFor(k.home)
	for _, name := range t.names() { // the agent caches the token's first resolution, which must be complete
		users.Go(func() { t.use(ctx, k, at, agentHealthRequest, name) })
	}
}

// changeRules rewrites a token's policy a few times. It stops after an unknown outcome, since that
// change could take effect after the next.
func (t *tenant) changeRules(ctx context.Context, users *sync.WaitGroup, k *token, policy *api.ACLPolicy) {
	for range t.rng.IntN(4) {
		t.pause(ctx, changePause)
		at, rules := t.agentFor(0), t.randomRules(2)
		for _, name := range t.names() {
			users.Go(func() {
				// Time the transaction so that it lands in the log right after the change.
				t.pause(ctx, t.Plan.Scenario.Disk.Sync.Duration+100*time.Microsecond)
				t.use(ctx, k, at, txnRequest, name)
			})
		}
		v := t.begin(k, aclmodel.Version{Exists: true, Rules: slices.Concat(t.baseRules, rules)})
		policy.Rules = rules.String()
		updated, _, err := t.servers[at].ACL().PolicyUpdate(policy, t.asManager(ctx))
		if err == nil {
			v.Acknowledged, v.Index = t.World.Now(), updated.ModifyIndex
		}
		t.World.Recordf(trace.Op, t.name, t.agents[at], "change token %s to %v: %v", k.accessor, *v, err)
		if err != nil {
			return
		}
	}
}

// begin adds a version to a token's history. The pointer is valid until the next call.
func (t *tenant) begin(k *token, v aclmodel.Version) *aclmodel.Version {
	v.Called = t.World.Now()
	k.Versions = append(k.Versions, v)
	return &k.Versions[len(k.Versions)-1]
}

// revoke deletes a token while a blocking query waits with it.
func (t *tenant) revoke(ctx context.Context, users *sync.WaitGroup, k *token) {
	users.Go(func() { t.use(ctx, k, t.agentFor(k.home), blockingRequest, t.watched()) })
	t.pause(ctx, changePause)
	v := t.begin(k, aclmodel.Version{})
	if !retryUntilSuccess(ctx, func(ctx context.Context) error { return t.deleteToken(ctx, k) }) {
		return
	}
	v.Acknowledged = t.World.Now()
	users.Go(func() { t.useToken(ctx, k) })
	if t.rng.IntN(2) == 0 {
		// Write data that the blocking query must not receive. After an error the index is 0, which means unknown.
		q := (&api.QueryOptions{Token: t.management}).WithContext(ctx)
		v.Index, _ = t.setKey(t.servers[t.agentIn(k.home)], t.watched(), q)
	}
}

func (t *tenant) deleteToken(ctx context.Context, k *token) error {
	at, call := t.agentFor(k.home), t.World.Now()
	_, err := t.servers[at].ACL().TokenDelete(k.accessor, t.asManager(ctx))
	t.World.Recordf(trace.Op, t.name, t.agents[at], "delete token %s: %v", k.accessor, err)
	if err == nil || mentions(err, "Cannot find token") { // if it is gone, an earlier attempt succeeded
		return nil
	}
	if ctx.Err() == nil {
		t.checkFailedDeletion(t.faultLog(), k, t.agents[at], call, err)
	}
	return err
}
