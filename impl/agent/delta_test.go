package agent_test

import (
	"net/http"
	"strings"
	"testing"
)

// TestDeltasLeaveResponsesUnchanged compares the blocking queries at a client agent, which gets differences, with
// plain reads there, which get whole lists.
func TestDeltasLeaveResponsesUnchanged(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		const group = "bootstrap_expect = 3 limits { delta_min_items = 1 }"
		s := w.server(1, group)
		w.server(2, joinServer1, group)
		w.server(3, joinServer1, group)
		c := w.client(4)
		limited := s.grant("limited", `node_prefix "" { policy = "read" } node "n1" { policy = "deny" } service "web" { policy = "read" }`)
		register := func(node, service, status string) {
			s.admin(`PUT /v1/catalog/register {"Node":"%[1]s","Address":"10.1.1.1","Service":{"Service":"%[2]s"},`+
				`"Check":{"Name":"%[2]s","ServiceID":"%[2]s","Status":"%[3]s","Output":"<%[3]s>"}}`, node, service, status)
		}
		const lists = `catalog/nodes? catalog/service/web? health/node/n2? health/checks/web? health/state/any?
			health/state/passing?effective& health/state/any?filter=Status!=critical& health/state/any?near=n3&
			health/service/web? health/service/web?passing& health/service/web?peer=other&`
		for _, node := range []string{"n1", "n2", "n3"} {
			register(node, "web", "passing")
		}
		for _, change := range []func(){
			func() {},
			func() { register("n2", "web", "critical") },
			func() { register("n2", "db", "passing") },
			func() { register("n0", "web", "passing") },
			func() { s.admin(`PUT /v1/catalog/deregister {"Node":"n3"}`) },
		} {
			change()
			for list := range strings.FieldsSeq(lists) {
				for _, secret := range []string{root, limited.SecretID} {
					for _, format := range []string{"", "pretty&"} {
						line := "GET /v1/" + list + format
						want := c.expect(secret, line, http.StatusOK, "")
						if got := c.send(secret, line+"index=1"); got.body != want.body || got.filtered() != want.filtered() {
							t.Errorf("%sindex=1 = %+v, want %+v", line, got, want)
						}
					}
				}
			}
		}
		metrics := c.expect(root, "GET /v1/agent/metrics?format=prometheus", http.StatusOK, "\nconsul_client_rpc_deltas ")
		if strings.Contains(metrics.body, "\nconsul_client_rpc_deltas 0\n") {
			t.Error("consul_client_rpc_deltas = 0, want that the client agent has received differences")
		}
	})
}
