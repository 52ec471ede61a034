package agent_test

import (
	"net/http"
	"testing"
)

// TestReadsFollowConsul has corner cases whose expected responses are those of Consul 1.21.
func TestReadsFollowConsul(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1, `acl { tokens { agent = "`+root+`" } }`)
		s.admin(`PUT /v1/agent/service/register {"Name":"web","Port":-1}`)
		s.admin(`PUT /v1/catalog/register {"Node":"bare","Address":"10.1.1.1"}`)
		s.admin(`POST /v1/query {"Name":"imported","Service":{"Service":"web","Peer":"other"}}`)
		s.admin(`POST /v1/query {"Name":"t","Template":{"Type":"name_prefix_match","RemoveEmptyTags":true},
			"Service":{"Service":"web"}}`)
		for _, c := range [][2]string{
			{"/v1/health/service/web?peer=", `"Port":-1`},
			{"/v1/health/service/web?peer=other", "[]"},
			{"/v1/health/service/web?peer=other&cached", "[]"},
			{"/v1/catalog/service/web?peer=other", "[]"},
			{"/v1/query/imported/execute", `"Nodes":[]`},
			{"/v1/query/t/explain", `"Tags":[]`},
			{"/v1/catalog/node-services/bare", `"Services":null`},
			{"/v1/catalog/node-services/m1?filter=Port==1", `"Services":[]`},
			{"/v1/agent/service/web?stale&consistent", `"web"`},
			// Nomad reads these.
			{"/v1/agent/self", `"build":"1.21.4:"`},
			{"/v1/agent/self", `"ConnectEnabled":false`},
			{"/v1/agent/self", `"GRPCPort":-1,"GRPCTLSPort":-1`},
			{"/v1/agent/self", `"DNSAddrs":["tcp://127.0.0.1:8600","udp://127.0.0.1:8600"]`},
		} {
			r := s.expect(root, "GET "+c[0], http.StatusOK, c[1])
			if c[1] == "[]" && r.body != "[]" {
				w.Errorf("GET %s = %s, want []", c[0], r.body)
			}
		}
		if got := s.send(root, "POST /v1/query/t/execute").header.Get("Allow"); got != "GET" {
			w.Errorf("POST /v1/query/t/execute: Allow = %q, want GET", got)
		}
	})
}
