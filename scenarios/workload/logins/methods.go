package logins

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/model/loginmodel"
	"tribune/scenarios/workload/base"
	"tribune/sim/trace"
)

// A method is an auth method with its key server. It does not change after its creation.
type method struct {
	name string
	loginmodel.Method
	created      time.Duration // when its creation was requested
	firstLeader  leader        // the leader at that time
	mayBeDeleted bool
	tokens       []*token

	keys      []*key // all that were ever published
	condition condition
	outages   []loginmodel.Period
}

// own returns the name of one of the client's objects.
func (c *client) own(suffix string) string { return c.Name + "-" + suffix }

func (c *client) admin(ctx context.Context) *api.WriteOptions {
	return (&api.WriteOptions{Token: c.AdminSecret}).WithContext(ctx)
}

// anyAgent returns the name of a random agent, and its API client.
func (c *client) anyAgent() (string, *api.Client) {
	i := c.Rand.IntN(len(c.APIs))
	return c.Endpoints[i], c.APIs[i]
}

func errorContains(err error, text string) bool {
	return err != nil && strings.Contains(err.Error(), text)
}

// links returns the policy and the role that setUp creates.
func (c *client) links() map[loginmodel.Grant]aclmodel.Rules {
	return map[loginmodel.Grant]aclmodel.Rules{
		loginmodel.NewGrant(loginmodel.Policy, c.own("ops")): {{Resource: "key", Name: c.own("ops"), Level: aclmodel.Read}},
		loginmodel.NewGrant(loginmodel.Role, c.own("red")):   aclmodel.Template(aclmodel.ServiceTemplate, c.own("db")),
	}
}

// setUp creates the client's node, policy and role, unless they exist.
func (c *client) setUp(ctx context.Context) error {
	if c.AdminSecret == "" {
		return errors.New("the ACLs have not been bootstrapped")
	}
	_, agent := c.anyAgent()
	if _, err := agent.Catalog().Register(c.registration(c.own("web")), c.admin(ctx)); err != nil {
		return err
	}
	rules := c.links()[loginmodel.NewGrant(loginmodel.Policy, c.own("ops"))]
	_, _, err := agent.ACL().PolicyCreate(&api.ACLPolicy{Name: c.own("ops"), Rules: rules.String()}, c.admin(ctx))
	if err == nil || errorContains(err, "already exists") {
		_, _, err = agent.ACL().RoleCreate(&api.ACLRole{
			Name: c.own("red"), ServiceIdentities: []*api.ACLServiceIdentity{{ServiceName: c.own("db")}},
		}, c.admin(ctx))
	}
	if errorContains(err, "already exists") {
		return nil
	}
	return err
}

// randomRules returns a rule that binds the claim svc to a service, and some others.
func (c *client) randomRules() []loginmodel.Rule {
	prefix := c.own("")
	rules := []loginmodel.Rule{{If: loginmodel.Has("svc"), Type: loginmodel.Service, Prefix: prefix, Claim: "svc"}}
	for _, r := range []loginmodel.Rule{
		{If: loginmodel.Lacks("svc"), Type: loginmodel.Role, Prefix: prefix, Claim: "team"},
		{If: loginmodel.InGroup("ops"), Type: loginmodel.Policy, Prefix: c.own("ops")},
		{If: loginmodel.InAnyGroup(), Type: loginmodel.Service, Prefix: c.own("member")},
		{If: loginmodel.Equals("team", "blue"), Type: loginmodel.Node, Prefix: prefix, Claim: "svc"},
		{If: loginmodel.Equals("team", "Red"), Type: loginmodel.Templated, Prefix: prefix, Claim: "team"},
	} {
		if c.Rand.IntN(3) > 0 {
			rules = append(rules, r)
		}
	}
	return rules
}

// createMethod creates a method with two keys and random rules. It returns nil if ctx ends first.
func (c *client) createMethod(ctx context.Context, algorithms []string) (m *method) {
	created := retry(ctx, func(ctx context.Context) error {
		m = &method{name: c.NewValue(), created: c.World.Now(), firstLeader: c.observe().leader, condition: healthy}
		m.Method = loginmodel.Method{Algorithms: algorithms, Audience: audience, Rules: c.randomRules(), Links: c.links()}
		source := pick(c, "JWKSURL", "OIDCDiscoveryURL")
		m.Discovery = source != "JWKSURL"
		c.methods[m.name] = m
		c.publish(m, edDSA)
		c.publish(m, es256)
		name, agent := c.anyAgent()
		err := m.create(agent.ACL(), map[string]any{source: c.issuerOf(m)}, c.admin(ctx))
		c.World.Recordf(trace.Op, c.Name, name, "create the auth method %s: %v", m.name, err)
		if err != nil { // the failed write may still take effect, so the next attempt uses another name
			_, _ = agent.ACL().AuthMethodDelete(m.name, c.admin(ctx)) // cleanup only
			delete(c.methods, m.name)
		}
		return err
	})
	if !created {
		return nil
	}
	return m
}

// create writes the method and its rules. config holds the source of its keys.
func (m *method) create(acl *api.ACL, config map[string]any, o *api.WriteOptions) error {
	config["JWTSupportedAlgs"], config["BoundAudiences"] = m.Algorithms, []string{m.Audience}
	config["ClaimMappings"] = map[string]string{"/workload/svc": "svc", "/workload/team": "team"}
	config["ListClaimMappings"] = map[string]string{"groups": "groups"}
	if _, _, err := acl.AuthMethodCreate(&api.ACLAuthMethod{Name: m.name, Type: "jwt", Config: config}, o); err != nil {
		return err
	}
	for _, r := range m.Rules {
		rule := &api.ACLBindingRule{
			AuthMethod: m.name, Selector: r.If.Selector, BindType: api.BindingRuleBindType(r.Type), BindName: r.BindName(),
		}
		if r.Type == loginmodel.Templated {
			rule.BindName, rule.BindVars = aclmodel.ServiceTemplate, &api.ACLTemplatedPolicyVariables{Name: r.BindName()}
		}
		if _, _, err := acl.BindingRuleCreate(rule, o); err != nil {
			return err
		}
	}
	return nil
}

// deleteMethod deletes a method while logins race with the deletion, and checks that nothing of it remains.
func (c *client) deleteMethod(ctx context.Context, m *method) {
	m.mayBeDeleted = true
	var racing sync.WaitGroup
	for range 3 {
		racing.Go(func() {
			c.Pause(ctx, c.Plan.Scenario.Disk.Sync.Duration+100*time.Microsecond) // so that it follows closely in the log
			c.login(ctx, m, pick(c, m.keys...), c.validJWT())
		})
	}
	deleted := retry(ctx, func(ctx context.Context) error {
		name, agent := c.anyAgent()
		_, err := agent.ACL().AuthMethodDelete(m.name, c.admin(ctx))
		c.World.Recordf(trace.Op, c.Name, name, "delete the auth method %s: %v", m.name, err)
		if errorContains(err, "Cannot find auth method") { // an earlier attempt succeeded
			return nil
		}
		return err
	})
	racing.Wait()
	if !deleted {
		return
	}
	delete(c.methods, m.name)
	for _, t := range m.tokens {
		if t.state == live {
			t.state = methodDeleted
			c.useToken(ctx, t)
		}
	}
	// The lists also have the tokens of logins whose responses were lost.
	_, agent := c.anyAgent()
	q := (&api.QueryOptions{Token: c.AdminSecret, RequireConsistent: true}).WithContext(ctx)
	stored, _, _ := agent.ACL().AuthMethodRead(m.name, q) // after an error, these are nil
	rules, _, _ := agent.ACL().BindingRuleList(m.name, q)
	tokens, _, _ := agent.ACL().TokenListFiltered(api.ACLTokenFilterOptions{AuthMethod: m.name}, q)
	c.checkRemains(m, stored != nil, len(rules), len(tokens))
}

// TryOnce creates an auth method with a static key, logs in and out, and deletes the method. It stops at the first
// error.
func TryOnce(ctx context.Context, on *base.Client, agent *api.Client) error {
	c, acl := &client{Client: on}, agent.ACL()
	m := &method{name: c.NewValue(), Method: loginmodel.Method{Audience: audience, Rules: c.randomRules()[:1]}}
	k := newKey("", edDSA)
	der, err := x509.MarshalPKIXPublicKey(k.private.Public())
	must(err)
	public := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
	if err := m.create(acl, map[string]any{"JWTValidationPubKeys": []string{public}}, c.admin(ctx)); err != nil {
		return err
	}
	t, _, err := acl.Login(&api.ACLLoginParams{AuthMethod: m.name, BearerToken: k.sign("", c.validJWT())}, c.admin(ctx))
	if err != nil {
		return err
	}
	if _, err := acl.Logout((&api.WriteOptions{Token: t.SecretID}).WithContext(ctx)); err != nil {
		return err
	}
	_, err = acl.AuthMethodDelete(m.name, c.admin(ctx))
	return err
}
