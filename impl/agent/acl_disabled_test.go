package agent_test

import (
	"fmt"
	"os"
	"sync"
	"testing"
	"time"
)

// These tests are about a client agent that lacks acl.enabled.

const (
	aclsDisabled      = "acl { enabled = false }"
	fireEvent         = "PUT /v1/event/fire/deploy"
	disabledACLsAlert = "the servers enforce ACLs, but this agent does not"
)

func (w *aclWorld) expectWarnings(s aclAgent, text string, want int) {
	w.Helper()
	if got := w.warnings[s.agent].count(text); got != want {
		w.Errorf("%s has logged %q %d times, want %d", s.agent.Config().NodeName, text, got, want)
	}
}

func (s aclAgent) serviceToken(name string) string {
	s.Helper()
	return s.admin(`PUT /v1/acl/token {"ServiceIdentities":[{"ServiceName":%q}]}`, name).SecretID
}

func TestAgentWithoutACLsSendsItsTokens(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		s.admin("PUT /v1/kv/a x")
		c := w.client(2, aclsDisabled, fmt.Sprintf(`node_meta { rack = "r1" }
			services = [{ name = "web" token = %q check { ttl = "1h" } }, { name = "db" }]
			acl { tokens { agent = %q config_file_service_registration = %q dns = %q default = %q } }`,
			s.serviceToken("web"),
			s.admin(`PUT /v1/acl/token {"NodeIdentities":[{"NodeName":"m2","Datacenter":"dc1"}]}`).SecretID,
			s.serviceToken("db"),
			s.admin(`PUT /v1/acl/token {"TemplatedPolicies":[{"TemplateName":"builtin/dns"}]}`).SecretID,
			s.grant("default", `key "a" { policy = "read" } event "deploy" { policy = "write" }`).SecretID))
		time.Sleep(time.Minute)
		s.expect(root, "GET /v1/catalog/service/web", 200, `"rack":"r1"`)
		s.expect(root, "GET /v1/catalog/service/db", 200, `"m2"`)
		s.expect(root, "GET /v1/coordinate/node/m2", 200, `"m2"`)
		c.expectDNS(1)
		c.expect(anonymous, "GET /v1/kv/a?raw", 200, "x")
		c.expect(anonymous, fireEvent, 200, "deploy")
		c.expectDenied(anonymous, "PUT /v1/event/fire/_rexec", "'event:write'")
		c.expectDenied(anonymous, "GET /v1/operator/keyring", "'keyring:read'")
		c.expect(root, `PUT /v1/agent/token/default {"Token":"x"}`, 401, "ACL support disabled")

		c.admin("PUT /v1/agent/check/pass/service:web")
		time.Sleep(time.Second)
		s.expect(root, "GET /v1/health/service/web?passing", 200, `"m2"`)

		// The agent token removes a service whose own token is gone.
		temporary := s.admin(`PUT /v1/acl/token {"ServiceIdentities":[{"ServiceName":"job"}]}`)
		c.expect(temporary.SecretID, `PUT /v1/agent/service/register {"Name":"job"}`, 200, "")
		s.expect(root, "GET /v1/catalog/service/job", 200, `"m2"`)
		s.admin("DELETE /v1/acl/token/%s", temporary.AccessorID)
		c.admin("PUT /v1/agent/service/deregister/job")
		if r := s.expect(root, "GET /v1/catalog/service/job", 200, ""); r.body != "[]" {
			w.Errorf("GET /v1/catalog/service/job after its deregistration = %s, want []", r.body)
		}
		w.expectWarnings(c, "denied a write", 0)
	})
}

func TestAgentWithoutACLsAndAgentTokenRegistersServices(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		const settings = `node_meta { rack = "r1" } service { name = %q token = %q }`
		w.client(2, aclsDisabled, fmt.Sprintf(settings, "web", s.serviceToken("web")))
		w.client(3, aclsDisabled, fmt.Sprintf(settings, "db", root))
		time.Sleep(time.Minute)
		s.expect(root, "GET /v1/catalog/service/web", 200, `"m2"`)
		s.expect(root, "GET /v1/catalog/service/db", 200, `"rack":"r1"`) // this token may also write the node
	})
}

func TestAgentWithoutACLsKeepsPersistedTokens(t *testing.T) {
	const persistence = "acl { enable_token_persistence = true }"
	withACLs(t, func(w *aclWorld) {
		w.server(1)
		c := w.client(2, persistence)
		c.admin(`PUT /v1/agent/token/default {"Token":%q}`, root)
		w.close(c.agent)
		c = w.client(2, persistence, aclsDisabled)
		c.expect(anonymous, "PUT /v1/kv/a", 200, "true")

		w.must(os.WriteFile("/var/tribune/acl-tokens.json", []byte("{"), 0o600))
		w.close(c.agent)
		c = w.client(2, persistence, aclsDisabled)
		w.expectWarnings(c, "acl-tokens.json", 1)
	})
}

func TestEventsAtAgentWithoutACLsFollowItsServers(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1, aclsDisabled)
		c := w.client(2, aclsDisabled, `retry_interval = "2s" acl { tokens { default = "obsolete" } }`)
		c.expect(anonymous, "PUT /v1/kv/a", 200, "true")
		stopServer := func() {
			w.close(s.agent)
			time.Sleep(time.Minute)
		}
		startServer := func(settings string) {
			s = w.server(1, `retry_join = ["10.0.0.2"]`, settings)
			time.Sleep(10 * time.Second)
		}
		stopServer()
		c.expect(anonymous, fireEvent, 200, "deploy") // without ACLs, an event needs no server
		w.expectWarnings(c, disabledACLsAlert, 0)

		startServer("")
		c.expect(anonymous, fireEvent, 403, "ACL not found")
		c.expect(root, fireEvent, 200, "deploy")
		stopServer()
		c.expect(root, fireEvent, 500, "")
		c.admin("PUT /v1/agent/force-leave/m1?prune")
		time.Sleep(time.Minute)
		c.expect(root, fireEvent, 500, "") // although gossip has forgotten the server

		startServer("")
		c.expect(root, fireEvent, 200, "deploy")
		w.expectWarnings(c, disabledACLsAlert, 1)
		w.expectWarnings(w.client(3), disabledACLsAlert, 0)

		stopServer()
		startServer(aclsDisabled)
		stopServer()
		c.expect(anonymous, fireEvent, 200, "deploy")
	})
}

func TestCacheOfAgentWithoutACLsFollowsPermissions(t *testing.T) {
	lines := []string{
		"GET /v1/catalog/services?cached", "GET /v1/catalog/service/consul?cached", "GET /v1/health/service/consul?cached",
	}
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		c := w.client(2, aclsDisabled)
		const rules = `node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }`
		kept, narrowed, deleted := s.grant("kept", rules), s.grant("narrowed", rules), s.grant("deleted", rules)
		for _, line := range lines {
			for _, token := range []createdIDs{kept, narrowed, deleted} {
				c.expect(token.SecretID, line, 200, "consul")
			}
		}
		s.admin("DELETE /v1/acl/policy/%s", narrowed.ID)
		s.admin("DELETE /v1/acl/token/%s", deleted.AccessorID)
		time.Sleep(31 * time.Second) // acl.token_ttl
		for _, line := range lines {
			c.expect(deleted.SecretID, line, 403, "ACL not found")
			if r := c.expect(narrowed.SecretID, line, 200, ""); len(r.body) != 2 {
				w.Errorf("%s without permissions = %s, want an empty result", line, r.body)
			}
		}
		w.close(s.agent)
		time.Sleep(time.Minute)
		for _, line := range lines {
			c.expect(kept.SecretID, line, 200, "consul")
		}
	})
}

// The servers are restarted one at a time with acl.enabled, as in "On a running cluster" of docs/agent/acl.md.
func TestCacheWorksWhileACLsAreEnabled(t *testing.T) {
	const (
		member   = `bootstrap_expect = 3 retry_join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"] retry_interval = "1s"`
		allowing = `acl { default_policy = "allow" }`
		line     = "GET /v1/health/service/consul?cached"
	)
	withACLs(t, func(w *aclWorld) {
		var servers []aclAgent
		for i := 1; i <= 3; i++ {
			servers = append(servers, w.server(i, member, aclsDisabled))
		}
		c := w.client(4, aclsDisabled)
		for i, s := range servers {
			w.close(s.agent)
			w.server(i+1, member, allowing)
			time.Sleep(time.Minute)
			c.expect(anonymous, line, 200, "consul")
			if got := c.expect(anonymous, line, 200, "consul").header.Get("X-Cache"); got != "HIT" {
				w.Errorf("with ACLs on %d of 3 servers, %s again has X-Cache %q, want HIT", i+1, line, got)
			}
		}
		w.expectWarnings(c, "could not resolve a token", 0)
	})
}

func TestAgentWithoutACLsKeepsCertificatesPerToken(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		c := w.client(2, aclsDisabled)
		const line = "GET /v1/agent/connect/ca/leaf/web"
		web := s.serviceToken("web")
		first := c.expect(web, line, 200, "PRIVATE KEY")
		c.expectDenied(anonymous, line, "'service:write'")
		c.expectDenied(s.serviceToken("db"), line, "'service:write'")
		c.expect(web, line, 200, first.body)
	})
}

func TestAgentWithoutACLsSharesNoCertificateWhileItJoins(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		web := w.server(1).serviceToken("web")
		c := w.server(2, aclsDisabled, "server = false bootstrap_expect = 0")
		const line = "GET /v1/agent/connect/ca/leaf/web"
		var callers sync.WaitGroup
		callers.Go(func() { c.expect(web, line, 200, "PRIVATE KEY") })
		for range 5 { // each retries at other times, so some come after the one with the token
			time.Sleep(70 * time.Millisecond)
			callers.Go(func() { c.expectDenied(anonymous, line, "'service:write'") })
		}
		time.Sleep(time.Second)
		c.admin("PUT /v1/agent/join/10.0.0.1")
		callers.Wait()
	})
}
