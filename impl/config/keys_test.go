package config

import (
	"flag"
	"slices"
	"strings"
	"testing"
)

func TestEachKeyIsInOneTable(t *testing.T) {
	for _, s := range settings() {
		if k, pattern := findUnsupportedKey(s.key); pattern != "" && !strings.Contains(pattern, "*") {
			t.Errorf("%s is a setting, but the table of unsupported keys also lists it as %q", s.key, k.treatment)
		}
	}
	fs := flag.NewFlagSet("", flag.ContinueOnError)
	Flags(fs)
	for name, key := range unsupportedFlags() {
		if fs.Lookup(strings.TrimSuffix(name, "=")) != nil {
			t.Errorf("-%s is both an unsupported flag and the flag of a setting", name)
		}
		if _, pattern := findUnsupportedKey(key); pattern == "" {
			t.Errorf("unsupported flag -%s sets %s, want a key in the table of unsupported keys", name, key)
		}
	}
}

func TestUnsupportedAndUnknownKeys(t *testing.T) {
	for _, c := range []struct {
		text    string
		want    string   // part of the error; "" if the text is accepted
		ignored []string // keys without effect
	}{
		{`acl { enabled = true default_polcy = "deny" }`, `did you mean "default_policy"?`, nil},
		{`acl { enabled = false default_policy = "deny" down_policy = "extend-cache" tokens { agent = "x" } }`, "", nil},
		{`acl_token = "x" acl_enforce_version_8 = true`, "", nil},
		{`tls { grpc { use_auto_cert = true } } tls_prefer_server_cipher_suites = true`, "", nil},
		{`tls { defaults { verify_incomming = true } }`, `unknown key "tls.defaults.verify_incomming"`, nil},
		{`auto_config { enabled = true }`, "auto_config is not supported", nil},
		{`dns_config { use_cache = true } performance { leave_drain_time = "5s" }`, "",
			[]string{"dns_config.use_cache", "performance.leave_drain_time"}},
		{`telemetry { statsd_address = "a:1" metrics_prefix = "x" filter_default = true }`, "",
			[]string{"telemetry.filter_default", "telemetry.metrics_prefix"}},
		{`retry_join_wan = ["provider=aws"] gossip_wan { other = 1 }`, "", []string{"gossip_wan.other"}},
		{`retry_join_wan = [] ports { https = -1 grpc = 0 } disable_update_check = true ` +
			`raft_protocol = 3 raft_logstore { backend = "wal" }`, "", nil},
		{`connect { enabled = true ca_config { leaf_cert_ttl = "1h" } } peering { enabled = false }`, "",
			[]string{"connect"}},
		{`segments = [{ name = "a" }] ui_config { enabled = true dir = "d" }`, "", []string{"segments", "ui_config.dir"}},
		{`rpc { enable_streaming = true } auto_config { authorization { static { bound_issuer = "x" } } }`, "", nil},
		{`http_config { read_timeout = "20m" read_header_timeout = "15s" write_timeout = "20m" idle_timeout = "3m" }`, "",
			[]string{"http_config.read_timeout", "http_config.read_header_timeout", "http_config.write_timeout", "http_config.idle_timeout"}},
		{`limits { http_max_request_body_size = 1048576 grpc_max_conns_per_client = 100 }`, "",
			[]string{"limits.http_max_request_body_size", "limits.grpc_max_conns_per_client"}},
		{`feature_gates { bootstrap { "localized-dns" = true } } global_registry { enabled = true cluster_id = "x" }`, "",
			[]string{"feature_gates", "global_registry"}},
		{`token_dirs = ["/run/tokens"] performance { enable_xds_load_balancing = true }`, "",
			[]string{"token_dirs", "performance.enable_xds_load_balancing"}},
		{`federation_state_anti_entropy_sync_interval = "10s"`, "", nil},
		{`tls { defaults { tls_ecdh_curves = "P384" } }`, "the key exchange cannot be restricted", nil},
		{`tls { https { tls_ecdh_curves = ["P384"] } }`, "the key exchange cannot be restricted", nil},
		{`tls { internal_rpc { tls_ecdh_curves = "P384" } }`, "the key exchange cannot be restricted", nil},
		{`tls { grpc { tls_ecdh_curves = "P384" } defaults { tls_ecdh_curves = "" } }`, "", nil},
		{`rpc { enable = true }`, `unknown key "rpc.enable"`, nil},
	} {
		got := Default()
		err := got.Merge([]byte(c.text), false)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("Merge(%s) = %v, want an error that contains %q (no error if that is empty)", c.text, err, c.want)
		}
		slices.Sort(got.ignored)
		slices.Sort(c.ignored)
		if !slices.Equal(got.ignored, c.ignored) {
			t.Errorf("Merge(%s): keys without effect = %q, want %q", c.text, got.ignored, c.ignored)
		}
	}
}

func TestUnsupportedFlags(t *testing.T) {
	server := []string{"-server", "-data-dir", "/d"}
	c, err := Load(append(server, "-ui", "-grpc-port", "8502",
		"-raft-protocol", "3", "-bootstrap-expect", "2"))
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"settings without effect in this version: ports.grpc",
		"bootstrap_expect = 2: two servers cannot tolerate a failure; use 3",
	}
	if !slices.Equal(c.Warnings, want) {
		t.Errorf("Warnings = %q, want %q", c.Warnings, want)
	}
}

// TestSDKTestServerConfig loads a configuration like the one that testutil.NewTestServerConfigT of
// Consul's Go SDK writes.
func TestSDKTestServerConfig(t *testing.T) {
	const text = `{
		"node_name": "node-1", "node_id": "adf4238a-882b-9ddc-4a9d-5b6758e4159e", "data_dir": "/d", "bind_addr": "127.0.0.1",
		"performance": {"raft_multiplier": 1}, "bootstrap": true, "server": true, "log_level": "debug",
		"skip_leave_on_interrupt": true,
		"segments": null, "disable_update_check": true, "addresses": {}, "acl": {"tokens": {}}, "audit": {},
		"peering": {"enabled": true},
		"ports": {"dns": 1, "http": 2, "https": 3, "serf_lan": 4, "serf_wan": 5, "server": 6, "grpc": 7, "grpc_tls": 8},
		"connect": {"enabled": true, "ca_config": {"cluster_id": "11111111-2222-3333-4444-555555555555"}},
		"autopilot": {"server_stabilization_time": "1s"}, "experiments": ["x"], "locality": {"region": "a", "zone": "b"},
		"version": "1.21.4", "revision": "abc", "build_date": "2025-01-01T00:00:00Z"
	}`
	c := Default()
	if err := c.Merge([]byte(text), true); err != nil {
		t.Fatal(err)
	}
	if err := c.Validate(); err != nil {
		t.Error(err)
	}
}
