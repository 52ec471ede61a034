package format_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
	"tribune/sim/casefile"
)

func TestSettingsOverrideConfigurationFiles(t *testing.T) {
	dir := t.TempDir()
	const hcl = "performance {\n raft_multiplier = 2\n}\nretry_interval = \"9s\"\n"
	if err := os.WriteFile(filepath.Join(dir, "server.hcl"), []byte(hcl), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{
		"agent.raft_multiplier", "config.servers.performance.raft_multiplier", "config.all.performance.raft_multiplier",
	} {
		settings := []casefile.Setting{{Key: key, Value: "7"}}
		s, err := format.ParseWith(filepath.Join(dir, "a.yaml"), []byte("config: {servers: server.hcl}"), settings)
		if err != nil {
			t.Fatalf("ParseWith(%v): %v", settings, err)
		}
		if s.Agent.RaftMultiplier != 7 || !strings.Contains(string(s.Config.Servers), `"9s"`) {
			t.Errorf("ParseWith(%v) has the multiplier %d and the settings %s, want 7 and the file's 9s",
				settings, s.Agent.RaftMultiplier, s.Config.Servers)
		}
	}
}
