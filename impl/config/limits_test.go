package config_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"tribune/impl/config"
)

func TestLimitAutopilotAndGossipSettings(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-server", "-serf-lan-allowed-cidrs", "10.0.0.0/8", "-hcl", `
		limits {
			rpc_max_conns_per_client = 250
			rpc_handshake_timeout = "3s"
			request_limits { mode = "enforcing" read_rate = 500 write_rate = 200.5 }
		}
		autopilot { cleanup_dead_servers = false last_contact_threshold = "1s" max_trailing_logs = 500 min_quorum = 3
		server_stabilization_time = "20s" }
		gossip_lan { gossip_interval = "100ms" gossip_nodes = 4 probe_interval = "2s" probe_timeout = "1s"
		retransmit_mult = 5 suspicion_mult = 6 }
		server_rejoin_age_max = "240h"
		serf_lan_allowed_cidrs = ["192.168.0.0/16"]`)
	if err != nil {
		t.Fatal(err)
	}
	if c.Warnings != nil {
		t.Fatalf("load(): warnings = %q, want none", c.Warnings)
	}
	got := []any{c.PortLimits, c.Requests, c.Autopilot, c.Gossip, c.RejoinAge}
	want := []any{
		config.PortLimits{ConnsPerPeer: 250, Handshake: 3 * time.Second},
		config.Requests{Mode: "enforcing", Read: 500, Write: 200.5},
		config.Autopilot{LastContact: time.Second, MaxTrailing: 500, MinQuorum: 3, Stabilization: 20 * time.Second},
		config.Gossip{Allowed: []string{"10.0.0.0/8", "192.168.0.0/16"}, Timing: config.Timing{
			GossipInterval: 100 * time.Millisecond, ProbeInterval: 2 * time.Second, ProbeTimeout: time.Second,
			GossipNodes: 4, RetransmitMult: 5, SuspicionMult: 6,
		}},
		240 * time.Hour,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("loaded settings =\n%+v\nwant\n%+v", got, want)
	}
	for text, want := range map[string]string{
		`limits { request_limits { mode = "strict" } }`: `limits.request_limits.mode: "strict" is not one of`,
		`serf_lan_allowed_cidrs = ["10.0.0.0"]`:         `serf_lan_allowed_cidrs: "10.0.0.0" is not a network`,
		`server_rejoin_age_max = "1h"`:                  "server_rejoin_age_max: 1h0m0s is less than 6h0m0s",
	} {
		if c, err = load(t, "-data-dir", "/d", "-hcl", text); err == nil {
			err = c.Validate()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("loading %s: error = %v, want it to contain %q", text, err, want)
		}
	}
}
