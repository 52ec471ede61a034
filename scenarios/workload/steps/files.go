package steps

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"tribune/impl/config"
	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
)

const (
	configDir = "/etc/tribune.d"
	baseFile  = "/etc/tribune.hcl"
)

// File returns the content of one of an agent's configuration files.
func (d *Driver) File(agent, name string) string { return d.files[agent][name] }

func (d *Driver) setFile(agent, name, content string) {
	if d.files[agent] == nil {
		d.files[agent] = map[string]string{}
	}
	if name != "" {
		d.files[agent][name] = content
	}
}

// LoadFiles is a function for Cluster.Load. It gives an agent real configuration files, which steps can change.
func (d *Driver) LoadFiles(agent string) (*config.Config, error) {
	if err := d.writeFiles(agent); err != nil {
		return nil, err
	}
	return config.Load([]string{"-config-file", baseFile, "-config-dir", configDir})
}

// writeFiles runs in the process of the agent.
func (d *Driver) writeFiles(agent string) error {
	err := errors.Join(os.MkdirAll(configDir, 0o755), os.WriteFile(baseFile, []byte(d.baseConfig(agent)), 0o600))
	for _, name := range slices.Sorted(maps.Keys(d.files[agent])) {
		err = errors.Join(err, os.WriteFile(path.Join(configDir, name), []byte(d.files[agent][name]), 0o600))
	}
	return err
}

func gossipKey(n int) string { return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%032d", n)) }

// baseConfig returns the settings that an agent has unless a step overrides them.
func (d *Driver) baseConfig(agent string) string {
	s, dc := d.Plan.Scenario, spec.DatacenterOf(agent)
	servers := s.ServersOf(dc)
	text := fmt.Sprintf(`
		node_name = %q
		datacenter = %q
		retry_join = ["%s"]
		encrypt = %q
		primary_datacenter = "dc1"
		data_dir = "/data"
		client_addr = "0.0.0.0"
		retry_interval = "2s"
		retry_interval_wan = "2s"
		enable_script_checks = true
		check_update_interval = "1ms"
		performance { raft_multiplier = 1 }
		`, agent, spec.DatacenterName(dc), strings.Join(servers, `", "`), gossipKey(0))
	if defaults := config.Default().Raft; slices.Contains(servers, agent) {
		text += fmt.Sprintf(`
		server = true
		bootstrap_expect = %d
		raft_snapshot_interval = %q
		raft_snapshot_threshold = %d
		raft_trailing_logs = %d
		limits { delta_min_items = 1 }
		`, len(servers), snapshotInterval, cmp.Or(s.Agent.SnapshotThreshold, defaults.SnapshotThreshold),
			cmp.Or(s.Agent.TrailingLogs, defaults.TrailingLogs))
	}
	if dc > 0 {
		text += `retry_join_wan = ["s1"]`
	}
	if s.HasACLs() {
		text += fmt.Sprintf(`
		acl {
			enabled = true
			default_policy = "deny"
			enable_token_replication = true
			enable_token_persistence = true
			enable_key_list_policy = %t
			token_ttl = %q
			tokens { initial_management = %[3]q, default = %[3]q, replication = %[3]q }
		}`, s.Agent.ACLKeyList, cluster.TokenTTL, d.ManagementSecret())
	}
	return text
}
