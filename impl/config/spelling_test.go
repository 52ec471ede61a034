package config_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"tribune/impl/base/fault"
	"tribune/impl/config"
)

func TestEquivalentSpellings(t *testing.T) {
	for _, tt := range []struct{ name, text, equivalent string }{
		{"expect.hcl", "bootstrap_expect = 1", ""},
		{"client.hcl", "server = false", "server = false, bootstrap = false"},
		{"cr.hcl", "# comment\rnode_name = \"a\"\r", `node_name = "a"`},
		{"twice.hcl", `client_addr = "127.0.0.1 127.0.0.1"`, ""},
		{"multiplier.hcl", "performance { raft_multiplier = 0 }", "performance { raft_multiplier = 5 }"},
		{"unlimited.hcl", "limits { rpc_max_conns_per_client = 0 }",
			fmt.Sprintf("limits { rpc_max_conns_per_client = %d }", math.MaxInt)},
		{"zeros.hcl", `retry_interval = "0s", reconnect_timeout = 0, max_query_time = "0", session_ttl_min = "0s"
			limits { kv_max_value_size = 0, rpc_handshake_timeout = "0s", rpc_client_timeout = "0s" }`, ""},
		{"negative.hcl", "retry_max = -1, log_rotate_max_files = -2", "retry_max = 0, log_rotate_max_files = -1"},
		{"template.hcl", `recursors = ["", "10.0.0.1"]`, `recursors = ["10.0.0.1"]`},
		{"order.hcl", `service { name = "a", check { ttl = "2s" }, checks = [{ ttl = "1s" }] }`,
			`service { name = "a", checks = [{ ttl = "1s" }, { ttl = "2s" }] }`},
		{"lists.json", `{"service": [{"name": "a", "meta": [{"k": "v"}], "weights": [{"passing": 2}],
			"tagged_addresses": [{"lan": [{"port": 1}]}, {"wan": [{"port": 2}]}],
			"proxy": [{"upstreams": [{"destination_name": "b"}], "expose": [{"checks": true}]}],
			"check": [{"header": [{"h": ["x"]}]}]}]}`,
			`service { name = "a", meta { k = "v" }, weights { passing = 2 }
			tagged_addresses { lan { port = 1 }, wan { port = 2 } }
			proxy { upstreams { destination_name = "b" }, expose { checks = true } }
			check { header { h = ["x"] } } }`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := load(t, "-dev", "-config-file", tempFile(t, tt.name, tt.text))
			if err != nil {
				t.Fatal(err)
			}
			want, err := load(t, "-dev", "-hcl", tt.equivalent)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(config.Config{})); diff != "" {
				t.Errorf("Load(%q) (-want +got):\n%s", tt.text, diff)
			}
		})
	}
}

func TestErrorsAreLimited(t *testing.T) {
	var keys strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&keys, "k%d = 1\n", i)
	}
	for _, text := range []string{
		keys.String(),
		"service {" + keys.String() + "}",
		"service { weights {" + keys.String() + "} }",
		strings.Repeat("check { k = 1 }", 5000),
	} {
		errs := fault.All(config.Default().Merge([]byte(text), false))
		if len(errs) != 101 || errs[100].Error() != "too many errors" {
			t.Errorf("Merge(%.30q) returned %d errors, want 100 followed by \"too many errors\"", text, len(errs))
		}
	}
}
