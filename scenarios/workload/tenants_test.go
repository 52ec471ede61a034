package workload

import (
	"errors"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/internal/aclmodel"
)

// tokenUsed returns a test case that checks the response filled in by respond.
// The token may read the key "a" from 11 s until its deletion at 25 s,
// and the link to dc2 is cut from 20 s to 30 s.
func tokenUsed(agent string, mode tokenMode, call time.Duration, respond func(*tokenUse)) func(*run) {
	return func(r *run) {
		tok := new(token)
		tok.Versions = []aclmodel.Version{
			{Exists: true, Rules: aclmodel.Rules{{Resource: "key", Name: "a"}}, Called: 10 * second, Acknowledged: 11 * second},
			{Called: 24 * second, Acknowledged: 25 * second},
		}
		u := tokenUse{token: tok, agent: agent, call: call, permission: aclmodel.Permission{Resource: "key"}}
		u.mode, u.Return = mode, call
		respond(&u)
		(&tenant{client: r.client()}).checkUse(cutLink(30*second), u)
	}
}

func allowedKey(name string, age time.Duration) func(*tokenUse) {
	return func(u *tokenUse) {
		u.addDecision(name, true)
		u.meta = &api.QueryMeta{LastContact: age}
	}
}

func tokenNotFound(u *tokenUse) { u.NotFound = true }

func byDownPolicy(u *tokenUse) { u.downPolicy = true }

func deletionFailedInSecondary(home int) func(*run) {
	return func(r *run) {
		(&tenant{client: r.client()}).checkFailedDeletion(cutLink(0), &token{home: home}, "dc2-s1", minute, errors.New("timeout"))
	}
}

func tenantCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"permissions match rules":                                        tokenUsed("s1", modeStale, 21*second, allowedKey("b", 0)),
		"revocation takes effect, consistent read after the deletion":    tokenUsed("s1", modeConsistent, 25*second, allowedKey("a", 0)),
		"revocation takes effect, permissions older than the stale data": tokenUsed("s1", modeStale, 29*second, allowedKey("a", second)),
		"revocation takes effect, deletion never replicated":             tokenUsed("dc2-s1", modeConsistent, 2*minute, allowedKey("a", 0)),
		"revocation takes effect, permissions cached beyond the TTL":     tokenUsed("a1", modeAgent, 2*minute, allowedKey("a", 0)),
		"valid token works, new token unknown on a follower":             tokenUsed("s2", modeStale, 11*second, tokenNotFound),
		"valid token works, token unknown in a cut-off secondary":        tokenUsed("dc2-s1", modeDefault, 22*second, tokenNotFound),
		"valid token works, down policy after the outage":                tokenUsed("a1", modeAgent, 2*minute, byDownPolicy),
		"revocation available":                                           deletionFailedInSecondary(1),
		"revocation ends queries":                                        tokenUsed("s1", modeDefault, 2*minute, func(u *tokenUse) { u.blocks, u.NotFound = true, true }),
		"single bootstrap": func(r *run) {
			w := &tenants{shared: r.shared, bootstrapped: []string{"first"}}
			w.checkManagement([]*api.ACLTokenListEntry{{SecretID: "second"}})
		},
	}
}

func tenantControls() map[string]func(*run) {
	return map[string]func(*run){
		"permissions as old as the stale data":     tokenUsed("s1", modeStale, 29*second, allowedKey("a", 5*second)),
		"deletion not replicated while cut off":    tokenUsed("dc2-s1", modeConsistent, 29*second, allowedKey("a", 0)),
		"down policy during an outage":             tokenUsed("dc2-s1", modeAgent, 22*second, byDownPolicy),
		"global token not revocable while cut off": deletionFailedInSecondary(0),
	}
}
