//go:build interop

package interop

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
)

const vaultConfig = `
api_addr      = "http://127.0.0.1:%[1]d"
cluster_addr  = "https://127.0.0.1:%[2]d"
disable_mlock = true
listener "tcp" {
  address         = "127.0.0.1:%[1]d"
  cluster_address = "127.0.0.1:%[2]d"
  tls_disable     = true
}
storage "consul" {
  session_ttl    = "10s"
  lock_wait_time = "2s"
  %[3]s
}
service_registration "consul" {
  %[3]s
}
`

const vaultTLSConfig = `
  scheme        = "https"
  tls_ca_file   = "$CONSUL_CACERT"
  tls_cert_file = "$CONSUL_CLIENT_CERT"
  tls_key_file  = "$CONSUL_CLIENT_KEY"`

const vaultRules = `key_prefix "vault/" { policy = "write" }
service "vault" { policy = "write" }
agent_prefix "" { policy = "read" }
session_prefix "" { policy = "write" }`

// vault is a Vault server that keeps its data in the cluster.
type vault struct {
	*process
	port int
	keys *vaultKeys
}

// vaultKeys is the result of initializing Vault.
type vaultKeys struct {
	Keys      []string
	RootToken string `json:"root_token"`
}

// startVault starts a server that uses an agent with a token, and unseals it. If keys is empty, it first initializes
// Vault and fills it in.
func startVault(t *testing.T, program string, a *agent, token string, keys *vaultKeys) vault {
	t.Helper()
	dir, ports := t.TempDir(), freePorts(t, 2)
	file := filepath.Join(dir, "vault.hcl")
	connection := fmt.Sprintf("address = %q\n  token = %q%s", a.address(), token, ifSecure(vaultTLSConfig))
	must(t, os.WriteFile(file, fmt.Appendf(nil, vaultConfig, ports[0], ports[1], connection), 0o600))
	v := vault{startOffline(t, dir, program, "server", "-config", file), ports[0], keys}
	eventually(t, "Vault listens", func() error { return v.call("GET", "sys/seal-status", nil, nil) })
	if keys.RootToken == "" {
		must(t, v.call("PUT", "sys/init", map[string]any{"secret_shares": 1, "secret_threshold": 1}, keys))
	}
	must(t, v.call("PUT", "sys/unseal", map[string]any{"key": keys.Keys[0]}, nil))
	eventually(t, "Vault serves", func() error { return v.call("GET", "sys/mounts", nil, nil) })
	return v
}

func (v vault) call(method, path string, body map[string]any, result any) error {
	return callJSON(method, fmt.Sprintf("http://127.0.0.1:%d/v1/%s", v.port, path), v.keys.RootToken, body, result)
}

func TestVaultFailsOver(t *testing.T) {
	program := requireCondaProgram(t, "vault")
	c := startCluster(t, "", "")
	token, keys := createToken(t, c.server, "vault", vaultRules), &vaultKeys{}
	awaitRole := func(v vault, tag string) {
		t.Helper()
		eventually(t, "Vault is registered as "+tag, func() error {
			found, _, err := c.server.Health().Service("vault", tag, true, nil)
			if err != nil || len(found) != 1 || found[0].Service.Port != v.port {
				return fmt.Errorf("Service(vault, %s) = %d instances, %v; want only the one on port %d", tag, len(found), err, v.port)
			}
			return nil
		})
	}
	first := startVault(t, program, c.client, token, keys)
	second := startVault(t, program, c.server, token, keys)
	awaitRole(first, "active")
	awaitRole(second, "standby")
	must(t, first.call("POST", "sys/mounts/kv", map[string]any{"type": "kv"}, nil))
	must(t, first.call("POST", "kv/db", map[string]any{"password": "one"}, nil))

	first.kill()
	awaitRole(second, "active")
	var secret struct{ Data struct{ Password string } }
	eventually(t, "the new active server reads", func() error { return second.call("GET", "kv/db", nil, &secret) })
	if secret.Data.Password != "one" {
		t.Errorf("GET kv/db after the failover = %+v, want the password one", secret)
	}
}

func TestVaultIssuesTokens(t *testing.T) {
	program := requireCondaProgram(t, "vault")
	if !*secure {
		t.Skip("Vault's secrets engine needs ACLs: run with -secure")
	}
	c := startCluster(t, "", "")
	v := startVault(t, program, c.client, createToken(t, c.server, "vault", vaultRules), &vaultKeys{})
	files := credentials(t)
	must(t, v.call("POST", "sys/mounts/consul", map[string]any{"type": "consul"}, nil))
	must(t, v.call("POST", "consul/config/access", map[string]any{
		"address": c.client.address(), "scheme": "https", "token": createToken(t, c.server, "issuer", `acl = "write"`),
		"ca_cert": files["ca.pem"], "client_cert": files["cert.pem"], "client_key": files["key.pem"],
	}, nil))
	_, _, err := c.server.ACL().PolicyCreate(&api.ACLPolicy{Name: "app", Rules: `key "app" { policy = "write" }`}, nil)
	must(t, err)
	must(t, v.call("POST", "consul/roles/app", map[string]any{"consul_policies": "app"}, nil))
	var lease struct {
		ID   string `json:"lease_id"`
		Data struct{ Token string }
	}
	must(t, v.call("GET", "consul/creds/app", nil, &lease))
	put := func(key string) error {
		_, err := c.server.KV().Put(&api.KVPair{Key: key}, &api.WriteOptions{Token: lease.Data.Token})
		return err
	}
	must(t, put("app"))
	if err := put("other"); err == nil || !strings.Contains(err.Error(), "Permission denied") {
		t.Errorf("Put(other) with Vault's token = %v, want Permission denied", err)
	}
	must(t, v.call("PUT", "sys/leases/revoke", map[string]any{"lease_id": lease.ID, "sync": true}, nil))
	if err := put("app"); err == nil || !strings.Contains(err.Error(), "ACL not found") {
		t.Errorf("Put(app) after the end of the lease = %v, want ACL not found", err)
	}
}
