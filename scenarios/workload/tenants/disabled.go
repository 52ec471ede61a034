package tenants

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/spec/invariant"
	"tribune/sim/trace"
)

// forbiddenEvent is an event that the base policy of every tenant denies.
const forbiddenEvent = "forbidden"

// certificatePause is the mean pause between the requests for certificates.
const certificatePause = 2 * time.Second

// lacksACLs reports whether an agent is the client agent without acl.enabled.
func (t *tenant) lacksACLs(agentIndex int) bool {
	return t.Endpoints[agentIndex] == t.Plan.Scenario.AgentWithoutACLs()
}

// useAgentWithoutACLs sends requests to the agent without acl.enabled until ctx ends. The servers must check them as
// those of any other agent. That includes events, once the agent's process has seen a server.
func (t *tenant) useAgentWithoutACLs(ctx context.Context, agentIndex int) {
	node := t.World.Node(t.Endpoints[agentIndex])
	joinedProcess := 0 // the latest process that has relayed the response of a server, as counted by Node.Starts
	t.Repeat(ctx, usePause, func(ctx context.Context) {
		tok := t.permanent
		if t.home == 0 && len(t.issued) > 0 { // the tokens of other tenants are local to their datacenter
			tok = t.issued[len(t.issued)-1]
		}
		t.useTokenAt(ctx, tok, agentIndex)

		process := node.Starts()
		if process != joinedProcess && len(t.use(ctx, t.permanent, agentIndex, getRequest, t.watchedName()).Decisions) > 0 {
			joinedProcess = process
		}
		if node.Starts() != joinedProcess {
			return
		}
		err := t.fireForbiddenEvent(ctx, agentIndex)
		if node.Starts() == joinedProcess {
			t.checkForbiddenEvent(node.Name(), err)
		}
	})
}

// checkForbiddenEvent checks the result of fireForbiddenEvent at an agent that has seen a server.
func (t *tenant) checkForbiddenEvent(agent string, err error) {
	if err == nil {
		invariant.PermissionsMatchRules.Violate(t.World, "%s, which lacks acl.enabled, fired the event %q with token %s, "+
			"whose rules deny that", agent, forbiddenEvent, t.permanent.accessor)
	}
}

func (t *tenant) fireForbiddenEvent(ctx context.Context, agentIndex int) error {
	event := &api.UserEvent{Name: forbiddenEvent, Payload: []byte(t.NewValue())}
	_, _, err := t.APIs[agentIndex].Event().Fire(event, (&api.WriteOptions{Token: t.permanent.secret}).WithContext(ctx))
	t.World.Recordf(trace.Op, t.Name, t.Endpoints[agentIndex], "forbidden event with token %s: %v", t.permanent.accessor, err)
	return err
}

// requestCertificate asks the agent without acl.enabled for the certificate of a service, first with the management token, and
// then with one of the tenant's. The agent cannot check that token, so it must not answer from what it has cached for another.
func (t *tenant) requestCertificate(ctx context.Context, agentIndex int) {
	const maxTokens = 4 // the agent keeps a certificate for each token, which must not look like a leak
	tokens := []*token{t.permanent}
	if t.home == 0 {
		tokens = append(tokens, t.issued[:min(len(t.issued), maxTokens)]...)
	}
	services := append(t.names(), t.watchedName())
	tok, service := tokens[t.Rand.IntN(len(tokens))], services[t.Rand.IntN(len(services))]
	request := func(secret string) error {
		_, _, err := t.APIs[agentIndex].Agent().ConnectCALeaf(service, (&api.QueryOptions{Token: secret}).WithContext(ctx))
		return err
	}
	_ = request(t.AdminSecret) // it only fills the cache
	err := request(tok.secret)
	t.World.Recordf(trace.Op, t.Name, t.Endpoints[agentIndex], "certificate of %s with token %s: %v", service, tok.accessor, err)
	if err == nil {
		t.checkCertificate(t.Endpoints[agentIndex], tok, service)
	}
}

// checkCertificate checks that a token that has received a certificate has had the permission at some time. The agent keeps
// a certificate after the token has lost it.
func (t *tenant) checkCertificate(agent string, tok *token, service string) {
	needed := aclmodel.Permission{Resource: "service", Name: service, Level: aclmodel.Write}
	allows := func(v aclmodel.Version) bool { return v.Exists && v.Rules.Allow(needed, tok.DefaultAllow) }
	if !slices.ContainsFunc(tok.Versions, allows) {
		invariant.PermissionsMatchRules.Violate(t.World, "%s, which lacks acl.enabled, gave the private key of %s to token %s, "+
			"which has never had %v", agent, service, tok.accessor, needed)
	}
}
