package agent_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/miekg/dns"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"tribune/impl/base/metrics"
)

// TestSeriesOfConsulsDashboard looks for the series that the queries of Consul's server dashboard name
// (grafana/consul-server-monitoring.json in hashicorp/consul).
func TestSeriesOfConsulsDashboard(t *testing.T) {
	measured := strings.Fields(`raft_commitTime raft_apply raft_state_leader autopilot_healthy
		dns_domain_query dns_domain_query_count dns_ptr_query kvs_apply kvs_apply_count txn_apply
		acl_ResolveToken acl_ResolveToken_count acl_apply acl_apply_count
		catalog_register catalog_register_count catalog_deregister catalog_deregister_count`)
	idle := []string{"raft_leader_lastContact", "raft_state_candidate"} // without a value on a single, stable server
	withACLs(t, func(w *aclWorld) {
		const setting = "telemetry { consul_compatible = true }"
		s, c, usual := w.server(1, setting), w.client(2, setting), w.client(3)
		s.labMachine.Enter()
		if err := s.agent.Metrics().CollectProcess(metrics.Push{}); err != nil {
			w.Fatal(err)
		}
		defer s.agent.Metrics().Close()
		s.admin("PUT /v1/kv/a 1")
		s.admin(`PUT /v1/txn [{"KV":{"Verb":"delete","Key":"a"}}]`)
		s.admin("PUT /v1/acl/token {}")
		s.admin(`PUT /v1/catalog/register {"Node":"ext","Address":"10.1.1.1"}`)
		s.admin(`PUT /v1/catalog/deregister {"Node":"ext"}`)
		s.lookUp("web.service.consul.", dns.TypeA)
		s.lookUp("1.1.1.10.in-addr.arpa.", dns.TypePTR)

		scrape := func(a aclAgent) string {
			return a.expect(root, "GET /v1/agent/metrics?format=prometheus", http.StatusOK, "").body
		}
		has := func(text, name, value string) bool {
			return regexp.MustCompile(`(?m)^consul_` + name + `(\{quantile="0.99"\})? ` + value).MatchString(text)
		}
		text := scrape(s)
		parser := expfmt.NewTextParser(model.LegacyValidation)
		if _, err := parser.TextToMetricFamilies(strings.NewReader(text)); err != nil {
			w.Errorf("parsing the server's metrics: %v", err)
		}
		for _, name := range measured {
			value := `\d`
			if strings.HasSuffix(name, "_count") {
				value = `[1-9]`
			}
			if !has(text, name, value) {
				w.Errorf("the server has no series consul_%s with a value", name)
			}
		}
		for _, name := range idle {
			if !has(text, name, "") {
				w.Errorf("the server has no series consul_%s", name)
			}
		}
		if !has(scrape(c), "acl_ResolveToken_count", "[1-9]") {
			w.Error("the client agent has not counted a resolution in consul_acl_ResolveToken_count")
		}
		if text := scrape(usual); strings.Contains(text, "ResolveToken") || strings.Contains(text, "quantile") {
			w.Errorf("without the setting, the metrics are\n%s\nwant neither summaries nor consul_acl_ResolveToken", text)
		}
	})
}
