package agent_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
)

func jsonList(element string, n int) string {
	return "[" + strings.Repeat(element+",", n-1) + element + "]"
}

// requestsOverLimits returns requests that would cost much more than their size suggests.
func requestsOverLimits() []badRequest {
	long := strings.Repeat("k", 16<<10+1)
	const tooLong = "has 16385 bytes, more than the limit of 16384"
	tags := jsonList(`"`+strings.Repeat("t", 1000)+`"`, 200)
	checks := jsonList(`{"Name": "c"}`, 1025)
	wide := "(?i)" + strings.Repeat(`[B-\x{1e942}]`, 20)
	const tooWide = "character classes of the regular expressions"
	template := func(regexp, service string) string {
		return fmt.Sprintf(`{"Template": {"Type": "name_prefix_match", "Regexp": %q}, "Service": {"Service": %q}}`,
			regexp, service)
	}
	getTree := `{"KV": {"Verb": "get-tree", "Key": "app/"}}`
	return []badRequest{
		{"PUT /v1/kv/" + long, "", 413, tooLong},
		{"PUT /v1/txn", `[{"KV": {"Verb": "set", "Key": "` + long + `"}}]`, 413, tooLong},
		{"PUT /v1/txn", `[{"Node": {"Verb": "set", "Node": {"Node": "` + long + `"}}}]`, 413, tooLong},
		{"PUT /v1/catalog/register", `{"Node": "n", "Service": {"ID": "` + long + `"}}`, 413, tooLong},
		{"PUT /v1/agent/service/register", `{"Name": "` + long + `"}`, 413, tooLong},
		{"PUT /v1/agent/check/register", `{"Name": "` + long + `", "TTL": "1h"}`, 413, tooLong},
		{"GET /v1/query/" + long + "/execute", "", 413, tooLong},

		{"PUT /v1/catalog/register", `{"Node": "n", "Checks": ` + checks + `}`, 413, "has 1025 checks"},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Checks": ` + checks + `}`, 413, "has 1025 checks"},
		{"PUT /v1/catalog/register", `{"Node": "n", "Service": {"Tags": ` + tags + `}}`, 413, "have 200000 bytes"},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Tags": ` + tags + `}`, 413, "have 200000 bytes"},
		{"PUT /v1/txn", `[{"Service": {"Verb": "set", "Service": {"Tags": ` + tags + `}}}]`, 413, "have 200000 bytes"},
		{"PUT /v1/txn", jsonList("{}", 100_000), 413, "more than 4096 elements"},
		{"PUT /v1/catalog/register", `{"Service": {"Proxy": {"Config": ` + strings.Repeat(`{"a":`, 1100) + "1" +
			strings.Repeat("}", 1103), 413, "nested more than 100 deep"},

		{"PUT /v1/txn", jsonList(getTree, 128), 413, `128 get-tree operations return the keys under "app/"`},
		{"PUT /v1/txn", `[{"KV": {"Verb": "set", "Key": "a"}}, {"KV": {"Verb": "get-tree"}},` + jsonList(getTree, 4)[1:],
			413, "5 get-tree operations"},

		{"GET /v1/catalog/nodes?filter=" + url.QueryEscape("Node matches `"+wide+"`"), "", 500, tooWide},
		{"GET /v1/event/list?node=" + url.QueryEscape(wide), "", 500, tooWide},
		{"PUT /v1/event/fire/deploy?node=" + url.QueryEscape(wide), "", 500, tooWide},
		{"POST /v1/query", template(wide, "web"), 500, tooWide},
		{"POST /v1/query", template("", strings.Repeat("${name.full}", 257)), 500, "257 interpolations"},
	}
}

func TestListsOfACLObjectsAreLimited(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		for _, c := range []struct{ path, field, element string }{
			{"token", "ServiceIdentities", `{"ServiceName": "web"}`},
			{"role", "NodeIdentities", `{"NodeName": "n", "Datacenter": "dc1"}`},
			{"policy", "Datacenters", `"dc1"`},
		} {
			request := func(n int) string {
				name := `"Name": "a",`
				if c.path == "token" {
					name = ""
				}
				return fmt.Sprintf(`PUT /v1/acl/%s {%s %q: %s}`, c.path, name, c.field, jsonList(c.element, n))
			}
			s.expect("", request(4097), 413, c.field)
			s.expect(root, request(4096), 200, "")
		}
	})
}

// TestZeroByteInServiceID checks that a token for one service cannot remove a node's checks by the ID that it chooses.
func TestZeroByteInServiceID(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		s.admin(`PUT /v1/catalog/register {"Node": "ext", "Address": "10.0.0.9", "Check": {"Name": "ping"}}`)
		secret := s.grant("mine", `service "mine" { policy = "write" }`).SecretID
		s.expect(secret, `PUT /v1/catalog/register {"Node": "ext", "SkipNodeUpdate": true, `+
			`"Service": {"Service": "mine", "ID": "\u0000ext"}}`, 200, "")
		s.expect(secret, `PUT /v1/catalog/deregister {"Node": "ext", "ServiceID": "\u0000ext"}`, 200, "")
		s.expect(root, "GET /v1/catalog/service/mine", 200, "[]")
		s.expect(root, "GET /v1/health/node/ext", 200, "ping")
	})
}

// TestAgentComparesIDsAsTheCatalog checks that a token cannot replace a service through another spelling of its ID.
func TestAgentComparesIDsAsTheCatalog(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		s.admin(`PUT /v1/agent/service/register {"Name": "billing"}`)
		secret := s.grant("mine", `service "mine" { policy = "write" }`).SecretID
		s.expectDenied(secret, `PUT /v1/agent/service/register {"Name": "mine", "ID": "bİlling"}`,
			`'service:write' on "billing"`)
	})
}
