package tenants

import (
	"context"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/internal/invariant"
	"tribune/sim/trace"
)

// forbiddenEvent is an event that the base policy of every tenant denies.
const forbiddenEvent = "forbidden"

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
