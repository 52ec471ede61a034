package tour

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/scenarios/cluster"
)

// A token is an ACL token.
type token struct{ AccessorID, SecretID string }

// tokens are those that stay in place between the laps.
type tokens struct {
	aged    token // the next lap revokes it
	limited token // see permissions
}

// newToken creates a global token. Unless rules is empty, it gets a new policy.
func (v *visit) newToken(rules string) (created token) {
	primary := v.datacenters[0].first()
	body := `{"Description": "tour"}`
	if rules != "" {
		name := "tour-" + v.mark()
		v.must("PUT /v1/acl/policy", fmt.Sprintf(`{"Name": %q, "Rules": %q}`, name, rules), primary)
		body = fmt.Sprintf(`{"Description": "tour", "Policies": [{"Name": %q}]}`, name)
	}
	v.create("PUT /v1/acl/token", body, primary, &created)
	return created
}

func (v *visit) revoke(t token, via string, limit time.Duration) {
	v.await([]string{via}, limit, "the deletion of a token", func(agent string) error {
		r := v.send(agent, "DELETE /v1/acl/token/"+t.AccessorID, "")
		return r.unless(r.status == http.StatusOK || r.status == http.StatusNotFound) // an earlier attempt may have succeeded
	})
}

// enforcing returns those of the agents that have acl.enabled.
func (t *Tour) enforcing(agents []string) []string {
	return t.cluster.Plan.Scenario.ExceptAgentWithoutACLs(agents)
}

// awaitToken waits until all agents accept a token, or all refuse it. That goes for the servers' check, and for each agent's own.
func (v *visit) awaitToken(t token, isValid bool) {
	const longestRetry = 8 * time.Second // of the replication
	status, want := http.StatusForbidden, "the refusal of a deleted token"
	if isValid {
		status, want = http.StatusOK, "the acceptance of a valid token"
	}
	limit := prompt
	if v.after.backoff {
		limit += longestRetry + prompt
	}
	ask := func(line string) func(string) error {
		return func(agent string) error { return v.sendAs(t.SecretID, agent, line, "").is(status) }
	}
	v.await(v.everyAgent(), limit, want+" by the servers", ask("GET /v1/catalog/service/tour-none?stale"))
	v.await(v.enforcing(v.everyAgent()), 2*v.tokenTTL()+prompt, want+" by the agent", ask("GET /v1/agent/services?filter=Port==1"))
}

// tokenTTL returns the longest time for which an agent caches a token.
func (t *Tour) tokenTTL() time.Duration {
	ttl := cluster.TokenTTL
	for _, agent := range t.members() {
		ttl = max(ttl, t.cluster.Settings(agent).ACL.TokenTTL)
	}
	return ttl
}

// revocation deletes the token of the last lap, which all agents have used, and creates the next.
func revocation(v *visit) {
	if v.tokens.aged == (token{}) {
		v.tokens.aged = v.newToken("")
	}
	aged := v.tokens.aged
	v.awaitToken(aged, true)
	v.tokens.aged = v.newToken("")
	v.revoke(aged, v.datacenters[len(v.datacenters)-1].first(), prompt) // a secondary relays it
	v.awaitToken(v.tokens.aged, true)
	v.awaitToken(aged, false)
}

// serviceTokens registers a service with a token of its own, and deletes that token first, as a scheduler does when a job ends.
// The service must still leave the catalog at once: as in Consul, an agent deregisters with the agent token.
func serviceTokens(v *visit) {
	const service = "tour-owned"
	agents := v.enforcing(v.dc.agents)
	agent := agents[len(agents)-1]
	own := v.newToken(`service "` + service + `" { policy = "write" }`)
	v.awaitOnce(agent, prompt, "a registration with the service's own token", func() error {
		return v.sendAs(own.SecretID, agent, "PUT /v1/agent/service/register", passingService(service)).ok()
	})
	v.awaitChecks([]string{agent}, v.syncLimit(), statuses{service: api.HealthPassing})
	v.revoke(own, v.dc.first(), prompt)
	v.must("PUT /v1/agent/service/deregister/"+service, "", agent)
	v.awaitChecks([]string{agent}, prompt, statuses{service: absent})
}

// permissions sends requests with a token that may do little. Its rules deny explicitly, since the default policy may be allow.
func permissions(v *visit) {
	const rules = `key_prefix "" { policy = "deny" }
		key_prefix "tour/public" { policy = "read" }
		service_prefix "" { policy = "deny" }
		event_prefix "" { policy = "deny" }
		agent_prefix "" { policy = "deny" }`
	if v.tokens.limited == (token{}) {
		v.tokens.limited = v.newToken(rules)
		v.awaitToken(v.tokens.limited, true)
	}
	expect := func(agents []string, status int, line string) {
		v.await(agents, prompt, fmt.Sprintf("status %d for %s with a limited token", status, line), func(agent string) error {
			r := v.sendAs(v.tokens.limited.SecretID, agent, line, "")
			if r.status == http.StatusOK {
				v.fail(agent, "a token without that permission may %s", line)
			}
			return r.is(status)
		})
	}
	all := v.everyAgent()
	const leaf = "GET /v1/agent/connect/ca/leaf/tour-private"
	v.must(leaf, "", v.dc.last()) // so that the agent has a private key to give away
	expect([]string{v.dc.last()}, http.StatusForbidden, leaf)
	expect(all, http.StatusNotFound, "GET /v1/kv/tour/public")
	expect(all, http.StatusForbidden, "PUT /v1/kv/tour/public")
	expect(all, http.StatusForbidden, "GET /v1/kv/tour/watched?stale")
	expect(all, http.StatusForbidden, "PUT /v1/event/fire/tour-denied")
	expect(v.enforcing(all), http.StatusForbidden, "GET /v1/agent/metrics")
}

// refusals sends requests that no token may make.
func refusals(v *visit) {
	const missingID = "00000000-0000-4000-8000-00000000dead"
	for _, r := range []struct{ line, body string }{
		{"PUT /v1/kv/tour/refused?acquire=" + missingID, ""},
		{"PUT /v1/kv/tour/refused?dc=nowhere", ""},
		{"PUT /v1/session/create", `{"Node": "nowhere"}`},
		{"PUT /v1/agent/check/pass/tour-missing", ""},
	} {
		v.await([]string{v.dc.first(), v.dc.last()}, prompt, "the refusal of "+r.line, func(agent string) error {
			got := v.send(agent, r.line, r.body)
			if got.status == http.StatusOK {
				v.fail(agent, "want the refusal of %s; got %v", r.line, got)
			}
			return got.unless(got.status != 0)
		})
	}
}

// logins logs in with a JWT at an auth method that stays in place, uses the token, and logs out.
func logins(v *visit) {
	key := ed25519.NewKeyFromSeed([]byte("the key of the tour's JWT issuer"))
	agents := v.enforcing(v.dc.agents)
	agent := agents[len(agents)-1]
	if !v.dc.hasAuthMethod {
		der, _ := x509.MarshalPKIXPublicKey(key.Public()) // it supports this type
		method := fmt.Sprintf(`{"Name": "tour", "Type": "jwt", "Config": {"JWTValidationPubKeys": [%q], "JWTSupportedAlgs": ["EdDSA"]}}`,
			pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
		v.must("PUT /v1/acl/auth-method", method, agent)
		v.must("PUT /v1/acl/binding-rule", `{"AuthMethod": "tour", "BindType": "service", "BindName": "tour-login"}`, agent)
		v.dc.hasAuthMethod = true
	}
	var issued token
	v.create("POST /v1/acl/login", fmt.Sprintf(`{"AuthMethod": "tour", "BearerToken": %q}`, signJWT(key)), agent, &issued)
	use := func(at, line string, status int) {
		v.awaitOnce(at, prompt, fmt.Sprintf("status %d for %s with the token of a login", status, line), func() error {
			return v.sendAs(issued.SecretID, at, line, "").is(status)
		})
	}
	use(v.dc.first(), "GET /v1/acl/token/self", http.StatusOK)
	use(agent, "POST /v1/acl/logout", http.StatusOK)
	use(v.dc.first(), "GET /v1/acl/token/self", http.StatusForbidden)
}

// signJWT returns a JWT that is valid by any clock of a run.
func signJWT(key ed25519.PrivateKey) string {
	const margin = 20 * 365 * 24 * time.Hour
	encode := base64.RawURLEncoding.EncodeToString
	from, until := max(time.Now().Add(-margin).Unix(), 1), time.Now().Add(margin).Unix()
	parts := []string{
		encode([]byte(`{"alg": "EdDSA"}`)),
		encode(fmt.Appendf(nil, `{"iat": %d, "nbf": %[1]d, "exp": %d}`, from, until)),
	}
	signed := strings.Join(parts, ".")
	return signed + "." + encode(ed25519.Sign(key, []byte(signed)))
}
