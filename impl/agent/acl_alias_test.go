package agent_test

import (
	"strings"
	"testing"
	"time"
)

func TestAliasDoesNotRevealOutput(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		s.admin(`PUT /v1/agent/service/register {"Name":"db","Check":{"TTL":"1h"}}`)
		s.admin(`PUT /v1/agent/check/fail/service:db?note=confidential`)
		web := s.grant("web", `service "web" { policy = "write" }`).SecretID
		s.expect(web, `PUT /v1/agent/service/register {"Name":"web","Check":{"AliasService":"db"}}`, 200, "")
		time.Sleep(time.Second)
		if r := s.expect(web, "GET /v1/agent/checks", 200, "Aliased check"); strings.Contains(r.body, "confidential") {
			s.Errorf("GET /v1/agent/checks = %s, want no output of the service db", r.body)
		}
	})
}
