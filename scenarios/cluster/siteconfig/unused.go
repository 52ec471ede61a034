package siteconfig

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"tribune/scenarios/spec"
	"tribune/sim/casefile"
	"tribune/sim/nemesis"
)

// Unused lists settings that the agents get, but that cannot change what applications see in a scenario.
type Unused struct {
	Keys   []string
	Reason string // continues "since"
}

// A rule says why the keys that match one of its patterns are unused, if it applies.
type rule struct {
	applies  bool
	reason   string
	patterns []string
}

// UnusedIn returns the unused settings in the section config of a scenario, by reason. It omits those that
// Settings.Replaced or Settings.Ignored name. Package format must have read the section. service is the name that the
// applications look up.
func UnusedIn(s spec.Scenario, service string) []Unused {
	if s.Config == nil {
		return nil
	}
	servers, clients := decode(s.Config.Servers), decode(s.Config.Agents)
	var all []Unused
	listed := slices.Clone(s.Config.Replaced)
	apply := func(rules []rule, keys []string) {
		for _, r := range rules {
			unused := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
				return !r.applies || !matches(key, r.patterns...) || slices.Contains(listed, key)
			})
			if len(unused) > 0 {
				all = append(all, Unused{unused, r.reason})
				listed = append(listed, unused...)
			}
		}
	}
	both := maps.Clone(servers)
	maps.Copy(both, clients)
	apply(scenarioRules(s), slices.Sorted(maps.Keys(both)))
	if ttls, given := clients[serviceTTL]; given {
		reason := fmt.Sprintf(`they look up the service %s, which only "*" or that name would match`, service)
		apply([]rule{{!hasTTL(ttls, service), reason, []string{serviceTTL}}}, []string{serviceTTL})
	}
	// A file that all agents share has settings for either role. So only what the other role lacks is misplaced.
	apply(clientRules(s), differing(clients, servers))
	apply(serverRules(), differing(servers, clients))
	return all
}

// scenarioRules returns the rules for settings that are unused in both roles.
func scenarioRules(s spec.Scenario) []rule {
	return []rule{
		{s.Agent.SnapshotThreshold > 0, "agent.raft_snapshot_threshold overrides them", []string{"raft_snapshot_*"}},
		{s.Agent.TrailingLogs > 0, "agent.raft_trailing_logs overrides it", []string{"raft_trailing_logs"}},
		{s.Agent.VerifyInterval.Duration > 0, "agent.raft_verify_interval overrides it", []string{"raft_verify_interval"}},
		{s.Agent.LeaseReads, "agent.lease_reads overrides it", []string{"performance.lease_reads"}},
		{s.Workload.MaxStale.Duration > 0, "workload.max_stale overrides it", []string{"dns_config.max_stale"}},
		{!s.HasACLs(), "the servers do not enable ACLs", []string{"acl?*_policy", "acl*ttl", "acl.enable_token_*"}},
		{s.Agent.ACLDownPolicy != "", "agent.acl_down_policy overrides it", []string{"acl?down_policy"}},
		{true, "every request has a management token", []string{"acl?default_policy", "acl?enable_key_list_policy"}},
		{len(s.Datacenters) == 0, "there is only one datacenter", []string{
			"gossip_wan.*", "*_wan", "translate_wan_addrs", "acl.enable_token_replication", "enable_acl_replication",
		}},
		{s.Topology.Agents == 0, "only the applications of client agents use DNS", []string{"dns_config.*"}},
		{!stopsGracefully(s), "no fault stops an agent gracefully, as restart does", []string{"leave_on_terminate"}},
		{true, "no fault sends SIGINT", []string{"skip_leave_on_interrupt"}},
		{true, "no check has the status warning", []string{"dns_config.only_passing"}},
		{true, "they do not use these features", []string{
			"dns_config.node_ttl", "dns_config.recursor_*", "dns_config.several_tags", "dns_config.udp_answer_limit",
			"dns_config.enable_*", "dns_config.soa.expire", "dns_config.soa.re*",
			"discovery_max_stale", "http_config.use_cache", "http_config.merge_slashes", "limits.txn_max_req_len",
			"tls.https.*", "verify_incoming_https", "enable_agent_tls_for_checks", "acl.enable_token_persistence",
			"disable_remote_exec", "disable_http_unprintable_char_filter", "disable_kv_key_validation",
			"ui", "ui_config.*", "telemetry.*", "enable_debug",
		}},
	}
}

// clientRules returns the rules for settings that only the client agents have.
func clientRules(s spec.Scenario) []rule {
	return []rule{
		{s.Topology.Agents == 0, "there are no client agents", []string{"*"}},
		{true, "they are set for client agents, and only servers use them", []string{
			"performance.raft_multiplier", "raft_*", "autopilot.*", "snapshots.*", "server_rejoin_age_max",
			"performance.lease_reads", "session_ttl_min", "verify_member_failures", "reap_critical_services", "gossip_wan.*", "*_wan",
			"limits.request_limits.*", "limits.rpc_handshake_timeout", "limits.rpc_max_conns_per_client",
			"acl.enable_token_replication", "enable_acl_replication",
		}},
	}
}

// serverRules returns the rules for settings that only the servers have.
func serverRules() []rule {
	return []rule{
		{true, "they are set for servers, and only client agents use them", []string{
			"limits.rpc_rate", "limits.rpc_max_burst", "limits.rpc_client_timeout",
		}},
		{true, "they are set for servers, and applications ask the DNS of their client agent", []string{"dns_config.*"}},
	}
}

const serviceTTL = "dns_config.service_ttl"

// hasTTL reports whether a value of dns_config.service_ttl has an entry for a service.
func hasTTL(ttls casefile.JSON, service string) bool {
	for name := range decode(ttls) {
		prefix, isPattern := strings.CutSuffix(strings.ToLower(name), "*")
		if prefix == service || isPattern && strings.HasPrefix(service, prefix) {
			return true
		}
	}
	return false
}

// stopsGracefully reports whether a fault of a scenario sends SIGTERM.
func stopsGracefully(s spec.Scenario) bool {
	return s.Upgrades() || slices.ContainsFunc(nemesis.AllFaults(s.Faults, s.Branches), func(f spec.Fault) bool {
		return f.Kind == "restart"
	})
}

// decode returns the entries of a map, such as the Values of Settings.
func decode(values casefile.JSON) map[string]casefile.JSON {
	byKey := map[string]casefile.JSON{}
	_ = values.Decode(&byKey) // Read has made it a map
	return byKey
}

// differing returns the sorted keys of one that other lacks, or has with another value.
func differing(one, other map[string]casefile.JSON) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(one)), func(key string) bool { return one[key] == other[key] })
}
