package logins

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/model/loginmodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/base"
	"tribune/sim/trace"
)

// The messages of the agent.
const (
	textNotFound = "ACL not found"
	textDenied   = "Permission denied"
)

// A token comes from a login. The client repeats a deletion until it is acknowledged, and does not use the token
// meanwhile, so its state is always certain.
type token struct {
	accessor, secret string
	index            uint64 // of its login
	rules            aclmodel.Rules
	state            tokenState
}

type tokenState int

const (
	live tokenState = iota
	loggedOut
	methodDeleted
)

// leader identifies a term of leadership. It is zero if there is no leader.
type leader struct {
	name string
	term uint64
}

// An observation is the leader and its wall clock at a true time. Without a leader it has the true clock.
type observation struct {
	at     time.Duration
	leader leader
	clock  time.Time
}

func (c *client) observe() observation {
	o := observation{at: c.World.Now(), clock: time.Now()} // the clocks of clients are exact
	if name := c.Cluster.Leader(); name != "" {
		o.leader = leader{name, c.Cluster.Process(name).Raft().Status().Term}
		o.clock = o.clock.Add(c.World.Node(name).Clock().Skew)
	}
	return o
}

// login logs in at a random agent, and checks the response. It returns the token, or nil.
func (c *client) login(ctx context.Context, m *method, k *key, j loginmodel.JWT) *token {
	name, agent := c.anyAgent()
	j.Algorithm = k.algorithm
	params, call := &api.ACLLoginParams{AuthMethod: m.name, BearerToken: k.sign(c.issuerOf(m), j)}, c.observe()
	created, _, err := agent.ACL().Login(params, new(api.WriteOptions).WithContext(ctx))
	c.World.Recordf(trace.Op, c.Name, name, "log in through %s with the key %s: %v", m.name, k.id, err)
	outcome := outcomeOf(err)
	if outcome == 0 {
		return nil
	}
	grants := c.checkLogin(m, circumstances(c.FaultLog(), m, k, j, call, c.observe()), outcome, grantsOf(created))
	if err != nil {
		return nil
	}
	t := &token{accessor: created.AccessorID, secret: created.SecretID, index: created.CreateIndex, rules: m.RulesOf(grants)}
	m.tokens = append(m.tokens, t)
	return t
}

// outcomeOf returns the outcome of a login, or 0 if its error is the effect of a fault.
func outcomeOf(err error) loginmodel.Outcome {
	switch {
	case err == nil:
		return loginmodel.Accepted
	case errorContains(err, textNotFound):
		return loginmodel.NoMethod
	case errorContains(err, "error verifying token"):
		return loginmodel.BadSignature
	case errorContains(err, "error validating claims"), errorContains(err, "no issue time"):
		return loginmodel.BadClaims
	case errorContains(err, "invalid bind name"):
		return loginmodel.BadName
	case errorContains(err, textDenied):
		return loginmodel.Unbound
	}
	return 0
}

// grantsOf returns the sorted grants of a token, which may be nil.
func grantsOf(t *api.ACLToken) (grants []loginmodel.Grant) {
	if t == nil {
		return nil
	}
	add := func(typ, name string) { grants = append(grants, loginmodel.NewGrant(typ, name)) }
	for _, s := range t.ServiceIdentities {
		add(loginmodel.Service, s.ServiceName)
	}
	for _, n := range t.NodeIdentities {
		add(loginmodel.Node, n.NodeName)
	}
	for _, r := range t.Roles {
		add(loginmodel.Role, r.Name)
	}
	for _, p := range t.Policies {
		add(loginmodel.Policy, p.Name)
	}
	for _, p := range t.TemplatedPolicies {
		add(loginmodel.Templated, p.TemplateVariables.Name)
	}
	slices.Sort(grants)
	return grants
}

// logout deletes a token, and then tries to use it.
func (c *client) logout(ctx context.Context, t *token) {
	deleted := retry(ctx, func(ctx context.Context) error {
		name, agent := c.anyAgent()
		_, err := agent.ACL().Logout((&api.WriteOptions{Token: t.secret}).WithContext(ctx))
		c.World.Recordf(trace.Op, c.Name, name, "log out the token %s: %v", t.accessor, err)
		if errorContains(err, textNotFound) { // an earlier attempt succeeded
			return nil
		}
		return err
	})
	if deleted {
		t.state = loggedOut
		c.useToken(ctx, t)
	}
}

// readOtherIndex reads an index that the login of t must not have raised: that of a list other than the tokens, or the
// one up to which the second datacenter has replicated.
func (c *client) readOtherIndex(ctx context.Context, t *token) {
	_, agent := c.anyAgent()
	q := (&api.QueryOptions{Token: c.AdminSecret}).WithContext(ctx)
	if len(c.Plan.Scenario.Datacenters) > 1 && c.Rand.IntN(2) == 0 {
		c.Pause(ctx, loginPause) // for the replication
		q.Datacenter = spec.DatacenterName(1)
		if status, _, err := agent.ACL().Replication(q); err == nil {
			c.checkOtherIndex(t, "the replication to "+q.Datacenter, status.ReplicatedIndex)
		}
		return
	}
	path := "/v1/acl/" + pick(c, "policies", "roles", "auth-methods", "binding-rules")
	if meta, err := agent.Raw().Query(path, new(json.RawMessage), q); err == nil {
		c.checkOtherIndex(t, path, meta.LastIndex)
	}
}

func (c *client) registration(service string) *api.CatalogRegistration {
	return &api.CatalogRegistration{
		Node: base.ExternalPrefix + c.Name, Address: "192.0.2.1", SkipNodeUpdate: true,
		Service: &api.AgentService{Service: service},
	}
}

// useToken sends a consistent read or a write with a token, and checks the response. Both reflect all acknowledged
// changes; package tenants checks the requests that may lag.
func (c *client) useToken(ctx context.Context, t *token) {
	name, agent := c.anyAgent()
	p := aclmodel.Permission{Resource: "key", Name: c.own("ops"), Level: aclmodel.Read}
	var err error
	if c.Rand.IntN(2) == 0 {
		_, _, err = agent.KV().Get(p.Name, (&api.QueryOptions{Token: t.secret, RequireConsistent: true}).WithContext(ctx))
	} else {
		p = aclmodel.Permission{Resource: "service", Name: c.own(pick(c, "web", "db", "red")), Level: aclmodel.Write}
		_, err = agent.Catalog().Register(c.registration(p.Name), (&api.WriteOptions{Token: t.secret}).WithContext(ctx))
	}
	c.World.Recordf(trace.Op, c.Name, name, "use the token %s for %v: %v", t.accessor, p, err)
	if found := !errorContains(err, textNotFound); err == nil || !found || errorContains(err, textDenied) {
		c.checkUse(t, found, aclmodel.Decision{Permission: p, Allowed: err == nil})
	}
}
