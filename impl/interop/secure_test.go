//go:build interop

package interop

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
)

var secure = flag.Bool("secure", false, "run the tools against a cluster from tribune init")

// initCluster runs tribune init, puts the administrator's credentials into the environment, and returns the
// flags for the agents s1 and c1.
func initCluster(t *testing.T) (server, client []string) {
	t.Helper()
	dir := t.TempDir()
	output(t, ".", tribune, "init", "-server", "s1=127.0.0.1", "-client", "c1=127.0.0.2", dir)
	// Patroni runs as another user.
	must(t, os.Chmod(dir, 0o755))
	must(t, os.Chmod(filepath.Join(dir, "admin"), 0o755))
	must(t, os.Chmod(filepath.Join(dir, "admin", "key.pem"), 0o644))
	for line := range strings.Lines(output(t, dir, "sh", "-c", ". admin/env.sh && env")) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if strings.HasPrefix(name, "CONSUL_") && name != api.HTTPAddrEnvName {
			t.Setenv(name, value)
		}
	}
	t.Setenv(api.HTTPSSLEnvName, "true")
	flags := func(name string) []string {
		agentDir := filepath.Join(dir, name)
		return []string{"-config-dir", agentDir, "-client", "127.0.0.1", "-hcl", fmt.Sprintf(
			`tls { defaults { ca_file = %q cert_file = %q key_file = %q } }`,
			agentDir+"/ca.pem", agentDir+"/cert.pem", agentDir+"/key.pem")}
	}
	return flags("s1"), flags("c1")
}

// ifSecure returns settings with environment variables expanded if -secure is set, and "" otherwise.
func ifSecure(settings string) string {
	if !*secure {
		return ""
	}
	return os.ExpandEnv(settings)
}

// testKeyring replaces the gossip key of a separate server.
func testKeyring(t *testing.T, c cluster) {
	const old, next = "YWFhYWFhYWFhYWFhYWFhYQ==", "YmJiYmJiYmJiYmJiYmJiYg=="
	operator := startAgent(t, c.requestLog, "encrypted", "", "-server", "-serf-wan-port", "-1", "-encrypt", old).Operator()
	eventually(t, "the key is installed", func() error { return operator.KeyringInstall(next, nil) })
	must(t, operator.KeyringUse(next, nil))
	must(t, operator.KeyringRemove(old, nil))
	pools, err := operator.KeyringList(nil)
	must(t, err)
	if len(pools) != 1 || len(pools[0].Keys) != 1 || pools[0].PrimaryKeys[next] != 1 {
		t.Errorf("KeyringList = %+v, want one pool with only the new key", pools)
	}
}
