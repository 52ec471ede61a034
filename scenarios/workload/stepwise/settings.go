package stepwise

import (
	"net/http"
	"strings"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/steps"
)

const discardOutput = "discard_check_output = true"

// A setting is a line of settingsFile. Apart from its effect, it must change nothing that the models predict.
type setting struct {
	line       string
	reloadable bool
	probe      spec.Step                 // a request that shows its effect, if there is one
	shows      func(steps.Response) bool // reports whether the response has the effect
}

func settings() []setting {
	status := func(code int) func(steps.Response) bool {
		return func(r steps.Response) bool { return r.Status == code }
	}
	has := func(text string) func(steps.Response) bool {
		return func(r steps.Response) bool { return strings.Contains(string(r.Body), text) }
	}
	node := get("/v1/catalog/node/" + modelled)
	all := []setting{
		{`node_meta { row = "seven" }`, true, node, has(`"row":"seven"`)},
		{`tagged_addresses { rack = "192.0.2.70" }`, false, node, has(`"rack":"192.0.2.70"`)},
		{`advertise_addr_wan = "192.0.2.71"`, false, node, has(`"wan":"192.0.2.71"`)},
		{`advertise_addr_ipv6 = "2001:db8::72"`, false, node, has(`"lan_ipv6":"2001:db8::72"`)},
		{`http_config { block_endpoints = ["/v1/config/blocked"] }`, false, get("/v1/config/blocked"), status(http.StatusForbidden)},
		{`http_config { response_headers { X-Site = "a" } }`, false, node, func(r steps.Response) bool { return r.Header.Get("X-Site") == "a" }},
		{`http_config { use_cache = false }`, false, get("/v1/catalog/services?cached"), func(r steps.Response) bool { return r.Header.Get("X-Cache") == "" }},
		{`http_config { allow_write_origins = ["https://ops.example.com"] }`, false,
			spec.Step{HTTP: "DELETE /v1/kv/none", Header: "Origin: https://ops.example.com"}, status(http.StatusOK)},
		{`limits { kv_max_value_size = 9000 }`, false, spec.Step{HTTP: "PUT /v1/kv/none?cas=1", Body: strings.Repeat("x", 9001)},
			status(http.StatusRequestEntityTooLarge)},
		{`ui_config { enabled = true, content_path = "/web/", dashboard_url_templates { service = "http://d/" } }`, false, get("/web/dc1/"),
			status(http.StatusOK)},
		{`http_config { merge_slashes = true }`, false, get("/v1/kv/a//b"), func(r steps.Response) bool { return r.Header.Get("Location") != "" }},
	}
	for line := range strings.Lines(discardOutput + `
		acl { policy_ttl = "2s", role_ttl = "2s" }
		acl { down_policy = "deny", token_ttl = "1s", tokens { agent_recovery = "recovery" } }
		check_output_max_size = 100
		default_query_time = "20s"
		disable_remote_exec = false
		dns_config { max_stale = "1s" }
		enable_agent_tls_for_checks = true
		enable_debug = true
		enable_local_script_checks = true
		gossip_lan { gossip_interval = "300ms", gossip_nodes = 2, retransmit_mult = 5 }
		gossip_lan { probe_interval = "2s", probe_timeout = "1s", suspicion_mult = 5 }
		http_config { allow_write_http_from = ["10.0.0.0/8"], max_header_bytes = 16384 }
		limits { http_exempt_loopback = true, http_max_conns_per_client = 50, delta_cache_size = 8192 }
		limits { rpc_client_timeout = "30s", rpc_max_burst = 5000, rpc_rate = 100000, txn_max_req_len = 200000 }
		log_level = "error"
		max_query_time = "1h"
		reconnect_timeout = "8h"
		rejoin_after_leave = true
		serf_lan_allowed_cidrs = ["10.0.0.0/8"]
		telemetry { consul_compatible = true, disable_hostname = true }`) {
		all = append(all, setting{line: strings.TrimSpace(line)})
	}
	return all
}

// serverSettings are lines for the settingsFile of servers. They must change nothing that the models predict.
var serverSettings = []string{
	`gossip_wan { gossip_interval = "1s", gossip_nodes = 2, retransmit_mult = 5 }`,
	`gossip_wan { probe_interval = "6s", probe_timeout = "4s", suspicion_mult = 7 }`,
	`limits { request_limits { mode = "permissive", read_rate = 1, write_rate = 1 }, delta_cache_size = 8192, delta_min_items = 2 }`,
	`limits { rpc_handshake_timeout = "2s", rpc_max_conns_per_client = 50, raft_cache_size = 512, raft_message_size = 4096 }`,
	`raft_snapshot_interval = "500ms", raft_snapshot_threshold = 150, raft_trailing_logs = 50, raft_logstore { wal { segment_size_mb = 0.02 } }`,
	`raft_verify_interval = "3s", reconnect_timeout_wan = "8h", server_rejoin_age_max = "1000h", verify_member_failures = false`,
	`performance { lease_reads = true }`,
	`snapshots { interval = "45s", keep = 2, path = "/backups" }`,
}

// checkSettings requires that exactly the settings that the modelled agent has applied show their effects.
func (r *Run) checkSettings() error {
	for _, s := range settings() {
		file := r.agent.started
		if s.probe.At = modelled; s.reloadable {
			file = r.File(modelled, settingsFile)
		}
		want := strings.Contains(file, s.line)
		if s.shows == nil {
			continue
		}
		err := r.Eventually(recoveryTime, func() error {
			if response := r.Send(s.probe); s.shows(response) != want {
				return mismatch.Got("%v", response).Want("that %#q applies: %t", s.line, want)
			}
			return nil
		})
		if err != nil {
			return breaks(invariant.ModelOfAgent, r.in(s.probe, err))
		}
	}
	return nil
}
