package agent_test

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/httpapi"
)

// TestEveryRouteChecksItsToken walks the table of routes. Unless it is listed here as public, a route
// must reject an unknown token. It must also deny a token without permissions, except that a read may return
// a filtered result. The test's objects contain the word "planted", so that a leak shows in the response.
func TestEveryRouteChecksItsToken(t *testing.T) {
	public := strings.Fields(`/v1/status/leader /v1/status/peers /v1/catalog/datacenters /v1/coordinate/datacenters
		/v1/agent/version /v1/connect/ca/roots /v1/agent/connect/ca/roots /v1/acl/bootstrap /v1/acl/replication
		/v1/acl/login /v1/acl/logout /v1/status/confirmation`)
	withACLs(t, func(w *aclWorld) {
		const settings = `enable_debug = true acl { tokens { agent = "` + root + `" } }`
		s := w.server(1, settings, `node_name = "planted"`)
		c := w.client(2, settings)
		const query = ` {"Name":"planted","Service":{"Service":"planted"}}`
		session, queryID := s.admin("PUT /v1/session/create").ID, s.admin("POST /v1/query"+query).ID
		s.admin("PUT /v1/kv/planted x")
		s.admin("PUT /v1/event/fire/planted")
		// suffixes maps a path to the rest of a valid request: last path segment, query string and body.
		suffixes := map[string]string{
			"/v1/catalog/register":           ` {"Node":"n","Address":"10.1.1.1"}`,
			"/v1/catalog/deregister":         ` {"Node":"planted"}`,
			"/v1/health/state/":              "any",
			"/v1/config/":                    "mesh",
			"/v1/txn":                        ` [{"KV":{"Verb":"delete","Key":"planted"}}]`,
			"/v1/session/info/":              session,
			"/v1/session/renew/":             session,
			"/v1/session/destroy/":           session,
			"/v1/query":                      query,
			"/v1/query/":                     queryID + query,
			"/v1/operator/raft/peer":         "?id=x",
			"/v1/agent/service/register":     ` {"Name":"x"}`,
			"/v1/agent/check/register":       ` {"Name":"x","TTL":"1m"}`,
			"/v1/agent/check/update/":        `planted {"Status":"passing"}`,
			"/v1/agent/service/maintenance/": "planted?enable=true",
			"/v1/agent/join/":                "10.0.0.1",
			"/v1/internal/acl/authorize":     " []",
		}
		noPermissions := s.admin("PUT /v1/acl/token {}").SecretID
		time.Sleep(time.Minute) // until the agents have sent their coordinates
		for _, a := range []aclAgent{s, c} {
			a.admin(`PUT /v1/agent/service/register {"Name":"planted","Check":{"CheckID":"planted","TTL":"1h"}}`)
			for _, route := range append(httpapi.Config{ACL: &httpapi.ACL{}}.Paths(), "GET /debug/pprof/cmdline") {
				method, path, _ := strings.Cut(route, " ")
				if slices.Contains(public, path) {
					continue
				}
				line := route + cmp.Or(suffixes[path], " {}")
				if strings.HasSuffix(path, "/") {
					line = route + cmp.Or(suffixes[path], "planted {}")
				}
				a.expect(unknownSecret, line, http.StatusForbidden, "ACL not found")
				r := a.send(noPermissions, line)
				if strings.Contains(r.body, "Tribune has no service mesh") {
					continue // there is nothing to protect
				}
				isRead := method == "GET" || path == "/v1/internal/acl/authorize"
				filtered := isRead && r.status == http.StatusOK && !strings.Contains(r.body, "planted")
				if !filtered && !strings.Contains(r.body, "lacks permission") {
					w.Errorf("%s without permissions = %d %.200q, want a denial or a filtered read", line, r.status, r.body)
				}
			}
		}
	})
}

func TestServiceTokenCannotModifyOtherRegistrations(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		s.admin(`PUT /v1/agent/service/register {"Name":"db","Check":{"TTL":"1h"}}`)
		web := s.admin(`PUT /v1/acl/token {"ServiceIdentities":[{"ServiceName":"web"}]}`).SecretID
		s.expect(web, `PUT /v1/agent/service/register {"Name":"web"}`, 200, "")
		const db, node = `'service:write' on "db"`, `'node:write' on "m1"`
		const viaAgent = "PUT /v1/agent/service/register "
		const viaCatalog = `PUT /v1/catalog/register {"Node":"m1","SkipNodeUpdate":true,`
		for _, c := range [][2]string{
			{viaAgent + `{"Name":"web","ID":"DB"}`, db},
			{viaAgent + `{"Name":"web","ID":"consul"}`, `'service:write' on "consul"`},
			{viaAgent + `{"Name":"web","Check":{"CheckID":"service:db","TTL":"1h"}}`, db},
			{viaAgent + `{"Name":"web","Check":{"CheckID":"serfHealth","TTL":"1h"}}`, node},
			{viaAgent + `{"Name":"web","Kind":"connect-proxy","Proxy":{"DestinationServiceName":"db"}}`, db},
			{`PUT /v1/agent/check/register {"Name":"_node_maintenance","ServiceID":"web","TTL":"1h"}`, node},
			{viaCatalog + `"Service":{"ID":"DB","Service":"web"}}`, db},
			{viaCatalog + `"Check":{"CheckID":"x","ServiceID":"db","ServiceName":"web"}}`, db},
			{viaCatalog + `"Check":{"CheckID":"serfHealth","ServiceID":"web"}}`, node},
			{`PUT /v1/catalog/register {"Node":"m1","Address":"10.6.6.6","Service":{"Service":"web"}}`, node},
			{`PUT /v1/catalog/deregister {"Node":"m1","CheckID":"service:db"}`, db},
		} {
			s.expectDenied(web, c[0], c[1])
		}
		s.expect(web, `PUT /v1/txn [{"Service":{"Verb":"delete","Node":"m1","Service":{"ID":"db","Service":"web"}}}]`,
			409, "service:write")
		s.expect(web, `PUT /v1/txn [{"Service":{"Verb":"set","Node":"m1","Service":{"ID":"w2","Service":"web"}}},
			{"Check":{"Verb":"set","Check":{"Node":"m1","CheckID":"c","ServiceID":"w2"}}}]`, 200, "")

		s.admin(`PUT /v1/catalog/register {"Node":"ext","ID":%q,"Address":"10.1.1.1"}`, unknownSecret)
		almostAll := s.grant("almost-all", `node_prefix "" { policy = "write" } node "ext" { policy = "read" }`).SecretID
		const ext = `'node:write' on "ext"`
		s.expectDenied(almostAll, `PUT /v1/catalog/deregister {"Node":"EXT"}`, ext)
		s.expectDenied(almostAll, `PUT /v1/catalog/register {"Node":"new","Address":"10.1.1.2","ID":"`+unknownSecret+`"}`, ext)
	})
}

func TestAnonymousCannotGrowTheLog(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		for _, line := range []string{
			"PUT /v1/acl/bootstrap",
			"PUT /v1/session/destroy/" + unknownSecret,
			"DELETE /v1/query/" + unknownSecret,
			`POST /v1/query {"Session":"` + unknownSecret + `","Service":{"Service":"a"}}`,
			`PUT /v1/txn [{"Session":{"Verb":"delete","Session":{"ID":"` + unknownSecret + `"}}}]`,
			`PUT /v1/catalog/register {"Node":"m1","SkipNodeUpdate":true}`,
			`PUT /v1/catalog/deregister {"Node":"m1","ServiceID":"none"}`,
		} {
			before := s.agent.Server().Raft().Status().Applied
			r := s.send(anonymous, line)
			if after := s.agent.Server().Raft().Status().Applied; after != before || r.status == 0 {
				w.Errorf("%s = %d %q and moved the applied index from %d to %d, want a response and no log entry",
					line, r.status, r.body, before, after)
			}
		}
	})
}

func TestPartialResults(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1, "acl { enable_key_list_policy = true }")
		for _, key := range []string{"a/1", "a/hidden/1", "a/z/1"} {
			s.admin("PUT /v1/kv/%s x", key)
		}
		query := s.admin(`POST /v1/query {"Name":"q","Token":%q,"Service":{"Service":"consul"}}`, root).ID
		token := s.grant("a", `acl = "read" query "q" { policy = "read" } key_prefix "" { policy = "read" }
			key_prefix "a/" { policy = "write" } key_prefix "a/hidden/" { policy = "deny" }`)
		s.expectDenied(token.SecretID, "GET /v1/kv/?recurse", "'key:list'")
		s.expectDenied(token.SecretID, "DELETE /v1/kv/a/?recurse", `'key:write' on "a/"`)
		s.expect(token.SecretID, `PUT /v1/txn [{"KV":{"Verb":"get-tree","Key":""}}]`, 409, "key:list")
		for _, c := range [][3]string{
			{"GET /v1/kv/a/?keys&separator=/", `"a/z/"`, "a/hidden"},
			{"GET /v1/kv/a/?recurse", "a/z/1", "a/hidden"},
			{`PUT /v1/txn [{"KV":{"Verb":"set","Key":"a/2"}},{"KV":{"Verb":"get-tree","Key":"a/"}}]`, "a/z/1", "a/hidden"},
			{"GET /v1/acl/tokens", "hidden", root},
			{"GET /v1/acl/token/" + token.AccessorID + "?expanded", "u003chidden", token.SecretID},
			{"GET /v1/query", "hidden", root},
			{"GET /v1/query/" + query + "/explain", "hidden", root},
		} {
			if r := s.expect(token.SecretID, c[0], 200, c[1]); strings.Contains(r.body, c[2]) {
				w.Errorf("%s = %s, want no %q", c[0], r.body, c[2])
			}
			s.expect(root, c[0], 200, c[2]) // filtering has not changed shared data
		}
	})
}

func TestRevocationEndsBlockingRequests(t *testing.T) {
	const rules = `key_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }`
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		c := w.client(2)
		var wg sync.WaitGroup
		// expectReturn checks that a request returns after at least minSeconds and less than maxSeconds.
		expectReturn := func(a aclAgent, secret, line string, status int, minSeconds, maxSeconds float64) {
			wg.Go(func() {
				start := time.Now()
				a.expect(secret, line, status, "")
				if took := time.Since(start); took.Seconds() < minSeconds || took.Seconds() >= maxSeconds {
					w.Errorf("%s returned after %v, want %v to %v s", line, took, minSeconds, maxSeconds)
				}
			})
		}
		tokenToDelete, policyToDelete := s.grant("deleted", rules), s.grant("narrowed", rules)
		expiring := s.admin(`PUT /v1/acl/token {"Policies":[{"Name":"deleted"}],"ExpirationTTL":"1m"}`)
		for _, path := range []string{"kv/a?", "kv/a?stale&", "session/list?", "catalog/services?", "health/service/a?cached&"} {
			expectReturn(c, tokenToDelete.SecretID, "GET /v1/"+path+"index=9999", 403, 5, 6)
		}
		expectReturn(c, policyToDelete.SecretID, "GET /v1/kv/a?index=9999", 403, 5, 6)
		expectReturn(c, expiring.SecretID, "GET /v1/kv/a?index=9999", 403, 59, 61)
		expectReturn(s, tokenToDelete.SecretID, "GET /v1/event/list?index=1", 403, 5, 7)
		expectReturn(c, tokenToDelete.SecretID, "GET /v1/agent/monitor", 200, 5, 33)
		time.Sleep(5 * time.Second)
		s.admin("DELETE /v1/acl/token/%s", tokenToDelete.AccessorID)
		s.admin("DELETE /v1/acl/policy/%s", policyToDelete.ID)
		wg.Wait()
		time.Sleep(2 * time.Second)
		s.expect(root, "DELETE /v1/acl/token/"+expiring.AccessorID, 404, "Cannot find token")
	})
}

// A follower forwards a stale read to the leader if it has not applied the request's token yet. The
// responses that it serves itself afterwards must not be older than the leader's response.
func TestStaleReadsDoNotGoBackAfterANewToken(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		leader := w.server(1)
		follower := w.server(2, joinServer1)
		time.Sleep(30 * time.Second)
		for range 5 {
			token := leader.admin("PUT /v1/acl/token {}")
			follower.expect(token.SecretID, "GET /v1/acl/token/self?stale", 200, token.AccessorID)
			follower.expect(root, "GET /v1/acl/tokens?stale", 200, token.AccessorID)
		}
	})
}

func TestCachedResultsArePerToken(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		for _, line := range []string{"GET /v1/catalog/services?cached", "GET /v1/health/service/consul?cached"} {
			token := s.grant("reader", `node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }`)
			s.expect(token.SecretID, line, 200, "consul")
			if got := s.send(token.SecretID, line).header.Get("X-Cache"); got != "HIT" {
				w.Errorf("second %s: X-Cache = %q, want HIT", line, got)
			}
			s.admin("DELETE /v1/acl/policy/%s", token.ID)
			for _, secret := range []string{anonymous, token.SecretID} {
				if r := s.expect(secret, line, 200, ""); len(r.body) != 2 {
					w.Errorf("%s with token %q = %s, want an empty result", line, secret, r.body)
				}
			}
			s.admin("DELETE /v1/acl/token/%s", token.AccessorID)
			s.expect(token.SecretID, line, 403, "ACL not found")
		}
	})
}

func TestAgentTokens(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		const settings = `node_meta { rack = "r1" } service { name = "from-file" }
			acl { enable_token_persistence = true tokens { agent_recovery = "rescue" } }`
		c := w.client(2, settings)
		setToken := func(kind, grants string) {
			secret := s.admin("PUT /v1/acl/token {%s}", grants).SecretID
			c.expect("rescue", fmt.Sprintf(`PUT /v1/agent/token/%s {"Token":%q}`, kind, secret), 200, "")
			time.Sleep(time.Second)
		}
		expectPresent := func(path string, want bool) {
			w.Helper()
			if r := s.expect(root, "GET /v1/"+path, 200, ""); (r.body != "[]") != want {
				w.Errorf("GET /v1/%s = %s, want present = %v", path, r.body, want)
			}
		}
		web := s.admin(`PUT /v1/acl/token {"ServiceIdentities":[{"ServiceName":"web"}]}`)
		const register, deregister = `PUT /v1/agent/service/register {"Name":"web"}`, "PUT /v1/agent/service/deregister/web"
		for _, line := range []string{register, deregister, register} { // without an agent token
			c.expect(web.SecretID, line, 200, "")
			expectPresent("catalog/service/web", line == register)
		}

		expectPresent("catalog/nodes?node-meta=rack:r1", false)
		setToken("agent", `"NodeIdentities":[{"NodeName":"m2","Datacenter":"dc1"}]`)
		expectPresent("catalog/nodes?node-meta=rack:r1", true)
		s.admin("DELETE /v1/acl/token/%s", web.AccessorID)
		c.admin(deregister)
		expectPresent("catalog/service/web", false)

		expectPresent("catalog/service/from-file", false)
		setToken("config_file_service_registration", `"ServiceIdentities":[{"ServiceName":"from-file"}]`)
		expectPresent("catalog/service/from-file", true)

		c.expectDNS(0)
		setToken("dns", `"TemplatedPolicies":[{"TemplateName":"builtin/dns"}]`)
		c.expectDNS(1)
		c.expect(anonymous, "GET /v1/catalog/services", 200, "{}")
		setToken("acl_token", `"Policies":[{"Name":"builtin/global-read-only"}]`)

		w.close(c.agent)
		c = w.client(2, settings)
		c.expect(anonymous, "GET /v1/catalog/services", 200, "from-file")
		time.Sleep(time.Minute)
		expectPresent("coordinate/node/m2", true)
		c.expect("rescue", "GET /v1/kv/a", 403, "ACL not found")
		w.close(s.agent)
		c.expect("rescue", "GET /v1/agent/self", 200, "")
		c.expect(unknownSecret, "GET /v1/agent/self", 403, "primary-dc-down")
	})
}

// expectDNS checks that a service lookup, a node lookup and a reverse lookup each return want records.
func (s aclAgent) expectDNS(want int) {
	s.Helper()
	s.labMachine.Enter()
	for name, qtype := range map[string]uint16{
		"consul.service.consul.": dns.TypeA, "m1.node.consul.": dns.TypeA, "1.0.0.10.in-addr.arpa.": dns.TypePTR,
	} {
		if r, err := dns.Exchange(new(dns.Msg).SetQuestion(name, qtype), "127.0.0.1:8600"); err != nil ||
			len(r.Answer) != want {
			s.Errorf("DNS query for %s = %v, %v; want %d records", name, r, err, want)
		}
	}
}

func TestACLsWaitForAllServers(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		aclsOff := w.server(1, aclsDisabled)
		aclsOn := w.server(2, joinServer1)
		aclsOn.expect(anonymous, "PUT /v1/acl/bootstrap", 500, "would ignore them: upgrade m1")
		aclsOn.expect(anonymous, "PUT /v1/kv/a", 500, "would ignore them: upgrade m1")
		snapshotWithoutACLs := aclsOff.expect(anonymous, "GET /v1/snapshot", 200, "").body

		w.close(aclsOff.agent)
		first := w.server(1)
		time.Sleep(30 * time.Second)
		aclsOn.admin("PUT /v1/kv/a")
		aclsOn.expectDenied(anonymous, "PUT /v1/kv/a", "'key:write'")

		w.server(3, joinServer1, aclsDisabled)
		time.Sleep(time.Minute)
		first.expect(anonymous, "GET /v1/status/peers", 200, `["10.0.0.1:8300","10.0.0.2:8300"]`)

		// Restoring a snapshot from before ACLs must neither allow a bootstrap nor recreate the deleted initial token.
		newRoot := first.admin(`PUT /v1/acl/token {"Policies":[{"Name":"global-management"}]}`).SecretID
		first.expect(newRoot, "DELETE /v1/acl/token/"+first.admin("GET /v1/acl/token/self").AccessorID, 200, "")
		first.expect(newRoot, "PUT /v1/snapshot "+snapshotWithoutACLs, 200, "")
		time.Sleep(5 * time.Second)
		first.expect(anonymous, "PUT /v1/acl/bootstrap", 403, "no longer allowed")
		first.expect(root, "GET /v1/kv/a", 403, "ACL not found")
	})
}

const secondaryDC = `datacenter = "dc2" primary_datacenter = "dc1" retry_join_wan = ["10.0.0.1"]
	acl { tokens { replication = "` + root + `" } }`

func TestTokenReplication(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		primary := w.server(1)
		secondary := w.server(2, secondaryDC, "acl { enable_token_replication = true }")
		secondary.expect(anonymous, "PUT /v1/acl/bootstrap", 500, "ACL support disabled")
		global := secondary.grant("a", `key "a" { policy = "write" }`)
		primary.expect(global.SecretID, "PUT /v1/kv/a", 200, "true")
		var local string
		for _, dcs := range [][2]aclAgent{{primary, secondary}, {secondary, primary}} {
			issuer, other := dcs[0], dcs[1]
			local = issuer.admin(`PUT /v1/acl/token {"Local":true,"Policies":[{"Name":"a"}]}`).SecretID
			issuer.expect(local, "PUT /v1/kv/a", 200, "true")
			other.expect(local, "PUT /v1/kv/a", 403, "ACL not found")
			issuer.expect(local, "PUT /v1/kv/a?dc="+other.agent.Config().Datacenter, 403, "anonymous token lacks")
		}
		for range 10 { // repeated, so that a request gets ahead of the rate-limited replication
			clone := primary.admin("PUT /v1/acl/token/%s/clone", global.AccessorID)
			secondary.expect(clone.SecretID, "PUT /v1/kv/a", 200, "true")
		}

		saved := primary.expect(root, "GET /v1/snapshot", 200, "").body
		secondary.admin(`PUT /v1/acl/policy/%s {"Name":"a"}`, global.ID)
		secondary.expectDenied(global.SecretID, "PUT /v1/kv/a", "'key:write'")
		primary.admin("PUT /v1/snapshot %s", saved)
		time.Sleep(2 * time.Second)

		primary.labMachine.Cut()
		primary.admin("DELETE /v1/acl/token/%s", global.AccessorID)
		time.Sleep(time.Minute)
		secondary.expect(global.SecretID, "PUT /v1/kv/a", 200, "true")
		secondary.expect(unknownSecret, "PUT /v1/kv/a", 403, "ACL not found")
		secondary.expect(root, "PUT /v1/acl/token {}", 500, "")
		secondary.expect(anonymous, "GET /v1/acl/replication", 200, "failed to retrieve remote ACL")
		primary.labMachine.Heal()
		time.Sleep(time.Minute)
		secondary.expect(global.SecretID, "PUT /v1/kv/a", 403, "ACL not found")
		secondary.expect(local, "PUT /v1/kv/a", 200, "true")

		w.close(secondary.agent)
		promoted := w.server(2, `datacenter = "dc2" acl { tokens { initial_management = "" } }`)
		promoted.admin("PUT /v1/kv/a")
		promoted.expect(anonymous, "PUT /v1/acl/bootstrap", 403, "no longer allowed")
	})
}

// A restart loses a replication token that was set through the API, so nothing maintains the copies of the global tokens.
func TestSecondaryUsesCopiesOnlyWithoutItsPrimary(t *testing.T) {
	const settings = `datacenter = "dc2" primary_datacenter = "dc1" retry_join_wan = ["10.0.0.1"] retry_interval_wan = "2s"
		acl { enable_token_replication = true }`
	const write = "PUT /v1/kv/a"
	withACLs(t, func(w *aclWorld) {
		primary, secondary := w.server(1), w.server(2, settings)
		restart := func(more string) {
			w.close(secondary.agent)
			secondary = w.server(2, settings, more)
		}
		secondary.admin(`PUT /v1/agent/token/replication {"Token":%q}`, root)
		valid := primary.grant("a", `key "a" { policy = "write" }`)
		revoked := primary.admin("PUT /v1/acl/token/%s/clone", valid.AccessorID)
		expiring := primary.admin(`PUT /v1/acl/token {"Policies":[{"Name":"a"}],"ExpirationTTL":"1m"}`)
		time.Sleep(20 * time.Second)

		restart("")
		primary.admin("DELETE /v1/acl/token/%s", revoked.AccessorID)
		secondary.expect(revoked.SecretID, write, 403, "ACL not found")

		primary.labMachine.Cut()
		for _, policy := range []string{"deny", "async-cache", "extend-cache"} {
			restart(fmt.Sprintf("acl { down_policy = %q }", policy))
			if policy == "deny" {
				secondary.expect(valid.SecretID, write, 403, "primary-dc-down")
			} else {
				secondary.expect(valid.SecretID, write, 200, "true")
			}
		}
		time.Sleep(time.Minute)
		secondary.expectDenied(valid.SecretID, "PUT /v1/kv/b", "'key:write'")
		secondary.expect(expiring.SecretID, write, 403, "ACL not found")
		secondary.expect(unknownSecret, write, 403, "primary-dc-down")
		secondary.expect(revoked.SecretID, write, 200, "true") // the limit that docs/agent/acl.md states

		time.AfterFunc(5*time.Second, primary.labMachine.Heal)
		secondary.expect(revoked.SecretID, "GET /v1/kv/a?index=9999&wait=5m", 403, "ACL not found")
	})
}

func TestCachedReadWithTokenOfOtherDatacenter(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		primary := w.server(1)
		secondary := w.server(2, secondaryDC, "acl { enable_token_replication = true }")
		agents := []aclAgent{primary, w.client(3), w.client(4, aclsDisabled)}
		for _, path := range []string{"catalog/services", "catalog/service/consul", "health/service/consul"} {
			line := "GET /v1/" + path + "?cached"
			local := secondary.admin(`PUT /v1/acl/token {"Local":true,"ServiceIdentities":[{"ServiceName":"web"}]}`)
			for _, a := range agents {
				a.expect(local.SecretID, line+"&dc=dc2", 200, "consul")
				a.expect(local.SecretID, line+"&dc=dc1", 403, "ACL not found")
				a.expect(local.SecretID, line, 403, "ACL not found")
				a.admin("%s&dc=dc2", line)
				if got := a.send(root, line+"&dc=dc2").header.Get("X-Cache"); got != "HIT" {
					w.Errorf("second %s&dc=dc2 with a global token: X-Cache = %q, want HIT", line, got)
				}
			}
			secondary.admin("DELETE /v1/acl/token/%s", local.AccessorID)
			for _, a := range agents {
				a.expect(local.SecretID, line+"&dc=dc2", 403, "ACL not found")
			}
		}
	})
}

// A client agent caches the permissions that its server sends, so they must be complete even if the server
// had to wait for the token.
func TestNewTokenHasItsPoliciesInSecondary(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		primary := w.server(1)
		secondary := w.server(2, secondaryDC, "acl { enable_token_replication = true }")
		client := w.server(3, `server = false bootstrap_expect = 0 bootstrap = false datacenter = "dc2"
			primary_datacenter = "dc1" retry_join = ["10.0.0.2"]`)
		for i := range 10 { // repeated, so that a request gets ahead of the rate-limited replication
			token := primary.grant(fmt.Sprint("a", i), `agent_prefix "" { policy = "read" }`)
			client.expect(token.SecretID, "GET /v1/agent/self", 200, "dc2")
			token = primary.grant(fmt.Sprint("b", i), "")
			secondary.expect(token.SecretID, "GET /v1/acl/token/self", 200, fmt.Sprintf(`"Name":"b%d"`, i))
		}
	})
}

// The state machine cannot filter the results for a token that only the primary datacenter stores, so the leader must.
func TestSecondaryFiltersTransactionOfFetchedToken(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		primary := w.server(1)
		secondary := w.server(2, secondaryDC)
		secondary.admin("PUT /v1/kv/a/visible x")
		secondary.admin("PUT /v1/kv/a/hidden x")
		token := primary.grant("a", `key_prefix "a/" { policy = "write" } key "a/hidden" { policy = "deny" }`)

		const txn = `PUT /v1/txn [{"KV":{"Verb":"set","Key":"a/new"}},{"KV":{"Verb":"get-tree","Key":"a/"}}]`
		r := secondary.expect(token.SecretID, txn, 200, "a/visible")
		if strings.Contains(r.body, "a/hidden") {
			w.Errorf("%s = %s, want no key a/hidden", txn, r.body)
		}
	})
}

func TestSecondaryWithoutTokenReplication(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		primary := w.server(1)
		secondary := w.server(2, secondaryDC)
		secondary.expect(root, `PUT /v1/acl/token {"Local":true}`, 500, "Local tokens are disabled")
		token := primary.grant("a", `key "a" { policy = "write" }`)
		primary.admin(`PUT /v1/acl/policy/%s {"Name":"a","Rules":"key a { policy = \"write\" }","Datacenters":["dc2"]}`,
			token.ID)
		primary.expectDenied(token.SecretID, "PUT /v1/kv/a", "'key:write'")
		primary.expect(token.SecretID, "PUT /v1/kv/a?dc=dc2", 200, "true")
		secondary.expect(root, "GET /v1/acl/tokens", 200, token.AccessorID)

		primary.labMachine.Cut()
		primary.admin("DELETE /v1/acl/token/%s", token.AccessorID)
		time.Sleep(time.Minute)
		secondary.expect(token.SecretID, "PUT /v1/kv/a", 200, "true")
		secondary.expect(unknownSecret, "PUT /v1/kv/a", 403, "primary-dc-down")
		primary.labMachine.Heal()
		secondary.expect(token.SecretID, "GET /v1/kv/a?index=9999&wait=1m", 403, "ACL not found")
	})
}

func TestAllowDoesNotOpenServerWithoutLeader(t *testing.T) {
	const allow = `acl { down_policy = "allow" }`
	const self = "GET /v1/agent/self"
	withACLs(t, func(w *aclWorld) {
		primary, primaryPeer := w.server(1, allow), w.server(2, allow, joinServer1)
		const replicating = secondaryDC + " acl { enable_token_replication = true }"
		secondary := w.server(3, allow, replicating)
		secondaryPeer := w.server(4, allow, replicating, `bootstrap_expect = 0 retry_join = ["10.0.0.3"]`)
		reader := primary.grant("reader", `agent_prefix "" { policy = "read" }`).SecretID
		time.Sleep(time.Minute) // until the peers are voters

		primaryPeer.labMachine.Cut()
		secondaryPeer.labMachine.Cut()
		time.Sleep(time.Minute)
		for _, s := range []aclAgent{primary, secondary} {
			s.expectDenied(anonymous, self, "'agent:read'")
			s.expect(unknownSecret, self, 403, "ACL not found")
			s.expect(reader, self, 200, "")
			s.expectDenied(reader, `PUT /v1/agent/token/dns {"Token":"x"}`, "'agent:write'")
		}

		withoutData := w.server(5, allow, "bootstrap_expect = 3")
		withoutData.expect(unknownSecret, self, 200, "")
	})
}

func TestAllowOpensClientAgentOnlyWithoutServers(t *testing.T) {
	const allow = `acl { down_policy = "allow", token_ttl = "1s" }`
	const self = "GET /v1/agent/self"
	withACLs(t, func(w *aclWorld) {
		survivor := w.server(1, allow)
		peer := w.server(2, allow, joinServer1)
		client := w.client(3, allow)
		reader := survivor.grant("reader", `agent_prefix "" { policy = "read" }`).SecretID
		time.Sleep(time.Minute) // until the peer is a voter

		peer.labMachine.Cut()
		time.Sleep(time.Minute)
		client.expectDenied(anonymous, self, "'agent:read'")
		client.expect(unknownSecret, self, 403, "ACL not found")
		client.expect(reader, self, 200, "")
		client.expectDenied(reader, `PUT /v1/agent/token/dns {"Token":"x"}`, "'agent:write'")

		survivor.labMachine.Cut()
		time.Sleep(time.Minute)
		w.within(10*time.Second, "a request without any server", func() { client.expect(unknownSecret, self, 200, "") })
	})
}

func TestReplicationGauges(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		// expectGauges checks the gauges of policies, roles and tokens; "-" stands for a missing one.
		expectGauges := func(s aclAgent, when, want string) {
			w.Helper()
			scraped := s.expect(root, "GET /v1/agent/metrics?format=prometheus", 200, "").body
			got := ""
			for _, kind := range []string{"policies", "roles", "tokens"} {
				_, rest, _ := strings.Cut(scraped, "\nconsul_leader_replication_acl_"+kind+"_status ")
				value, _, _ := strings.Cut(rest, "\n")
				got += cmp.Or(value, "-")
			}
			if got != want {
				w.Errorf("%s: the gauges of policies, roles and tokens are %s, want %s", when, got, want)
			}
		}
		const replicating = secondaryDC + " acl { enable_token_replication = true }"
		primary := w.server(1)
		leader := w.server(2, replicating)
		follower := w.server(3, replicating, `bootstrap_expect = 0 retry_join = ["10.0.0.2"]`)
		expectGauges(primary, "in the primary", "---")
		expectGauges(w.server(4, secondaryDC, `datacenter = "dc3"`), "without token replication", "11-")

		token := primary.admin(`PUT /v1/acl/token {"Policies":[{"Name":"global-management"}]}`)
		setToken := func(secret string) {
			leader.admin(`PUT /v1/agent/token/replication {"Token":%q}`, secret)
			time.Sleep(2 * time.Minute) // until the next round
		}
		setToken(token.SecretID)
		expectGauges(leader, "with a valid token", "111")
		primary.admin("DELETE /v1/acl/token/%s", token.AccessorID)
		time.Sleep(5 * time.Second)
		expectGauges(leader, "with a deleted token", "000")
		expectGauges(follower, "on a follower", "111")
		setToken(root)
		expectGauges(leader, "with a new token", "111")
		setToken("")
		expectGauges(leader, "without a token", "000")
	})
}
