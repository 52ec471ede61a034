package agent_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"
)

// onlyServerServices has a service whose check passes while the agent runs, and a chain of aliases of it.
const onlyServerServices = `
services = [
	{name = "db", check = {tcp = "10.0.0.1:8300", interval = "1h", status = "%[2]s"}, token = "%[1]s"},
	{name = "proxy", check = {alias_service = "db"}, token = "%[1]s"},
	{name = "front", check = {alias_service = "proxy"}, token = "%[1]s"},
	{name = "remote", check = {alias_node = "m1", alias_service = "db"}, token = "%[1]s"},
]`

func TestSessionsOutlastRestartOfOnlyServer(t *testing.T) {
	const create = `PUT /v1/session/create {"Name": "bound", "ServiceChecks": [
		{"ID": "service:db"}, {"ID": "service:proxy"}, {"ID": "service:front"}, {"ID": "service:remote"}]}`
	const agentToken = `acl { tokens { agent = "` + root + `" } } `
	for name, settings := range map[string]string{
		"with bootstrap_expect":    agentToken,
		"without bootstrap_expect": agentToken + "bootstrap_expect = 0",
		"without an agent token":   "",
		"with a deleted token":     `acl { tokens { agent = "deleted" } }`,
	} {
		t.Run(name, func(t *testing.T) {
			withACLs(t, func(w *aclWorld) {
				s := w.server(1, fmt.Sprintf(onlyServerServices, root, "passing"))
				time.Sleep(5 * time.Second) // the remote alias retries
				s.expect(root, create, http.StatusOK, "ID")

				w.close(s.agent)
				s = w.server(1, fmt.Sprintf(onlyServerServices, root, "critical"), settings)
				time.Sleep(10 * time.Second)
				s.expect(root, "GET /v1/session/list", http.StatusOK, "bound")
				s.expect(root, "GET /v1/agent/health/service/id/db", http.StatusOK, "Success")
			})
		})
	}
}
