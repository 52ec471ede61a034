//go:build interop

package interop

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/hashicorp/consul/api"
)

// TestMigrateFromConsulAndBack moves the data of a real Consul to Tribune, and then has Consul restore
// Tribune's snapshot.
func TestMigrateFromConsulAndBack(t *testing.T) {
	program, err := exec.LookPath(cmp.Or(os.Getenv("CONSUL"), "consul"))
	if err != nil {
		t.Skip("Consul is not installed: put it on the PATH, or name it in CONSUL")
	}
	const settings = `
		primary_datacenter = "dc1"
		acl { enabled = true default_policy = "deny" tokens { master = "root" agent = "root" } }`
	t.Setenv("CONSUL_HTTP_TOKEN", "root")
	ports := freePorts(t, 3)
	start(t, program, "agent", "-server", "-bootstrap", "-node", "old", "-bind", "127.0.0.1", "-data-dir", t.TempDir(),
		"-hcl", fmt.Sprintf(`disable_update_check = true performance { raft_multiplier = 1 }
			ports { http = %d server = %d serf_lan = %d serf_wan = -1 dns = -1 }`, ports[0], ports[1], ports[2])+settings)
	consulURL := fmt.Sprint("http://127.0.0.1:", ports[0])
	consul, err := api.NewClient(&api.Config{Address: consulURL})
	must(t, err)
	target := startCluster(t, settings, settings).client
	t.Setenv("CONSUL_HTTP_ADDR", target.address())

	want := addData(t, consul, consulURL, "first")
	for _, step := range []string{"check", "load", "compare"} {
		t.Logf("tribune migrate %s:\n%s", step, output(t, ".", tribune, "migrate", step, consulURL))
	}
	if diff := gocmp.Diff(want, readData(t, target.Client, want.Token.AccessorID), cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("data after the migration (-Consul +Tribune):\n%s", diff)
	}

	want = addData(t, target.Client, "http://"+target.address(), "second")
	file := filepath.Join(t.TempDir(), "back.snap")
	output(t, ".", tribune, "snapshot", "save", file)
	output(t, ".", program, "snapshot", "restore", "-http-addr", consulURL, file)
	if diff := gocmp.Diff(want, readData(t, consul, want.Token.AccessorID), cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("data after restoring to Consul (-Tribune +Consul):\n%s", diff)
	}
}

type migratedData struct {
	Token    *api.ACLToken
	Keys     api.KVPairs // as Token sees them
	Sessions []*api.SessionEntry
	Queries  []*api.PreparedQueryDefinition
	Proxies  []*api.CatalogService
}

// addData adds a proxy service, a session, a key, a prepared query, and an ACL policy, role and token, through the
// agent whose URL is base. It returns the result of readData for the new token.
func addData(t *testing.T, c *api.Client, base, name string) migratedData {
	t.Helper()
	eventually(t, "register a node", func() error {
		_, err := c.Catalog().Register(&api.CatalogRegistration{Node: name, Address: "127.0.0.9", Service: &api.AgentService{
			Kind: api.ServiceKindConnectProxy, Service: "proxy", Port: 20000, Tags: []string{name},
			Proxy: &api.AgentServiceConnectProxyConfig{
				DestinationServiceName: "web",
				Upstreams:              []api.Upstream{{DestinationType: "service", DestinationName: "db", LocalBindPort: 5432}},
			},
		}}, nil)
		return err
	})
	// Older releases of Consul refuse some fields of the client's types.
	var session struct{ ID string }
	_, err := c.Raw().Write("/v1/session/create",
		map[string]any{"Node": name, "Checks": []string{}, "NodeChecks": []string{}}, &session, nil)
	must(t, err)
	_, _, err = c.KV().Acquire(
		&api.KVPair{Key: name, Value: []byte{0, 0xff}, Flags: math.MaxUint64, Session: session.ID}, nil)
	must(t, err)
	query := fmt.Sprintf(`{"Name": %q, "Service": {"Service": "web"}}`, name)
	resp, err := http.Post(base+"/v1/query?token=root", "application/json", strings.NewReader(query))
	must(t, err)
	if resp.Body.Close(); resp.StatusCode != http.StatusOK {
		t.Fatalf("POST /v1/query = %s, want 200", resp.Status)
	}
	link := []*api.ACLLink{{Name: name}}
	_, _, err = c.ACL().PolicyCreate(&api.ACLPolicy{Name: name, Rules: `key_prefix "" { policy = "read" }`}, nil)
	must(t, err)
	_, _, err = c.ACL().RoleCreate(&api.ACLRole{Name: name, Policies: link}, nil)
	must(t, err)
	token, _, err := c.ACL().TokenCreate(&api.ACLToken{Roles: link, ExpirationTTL: time.Hour}, nil)
	must(t, err)
	return readData(t, c, token.AccessorID)
}

func readData(t *testing.T, c *api.Client, accessor string) (d migratedData) {
	t.Helper()
	var err error
	d.Token, _, err = c.ACL().TokenRead(accessor, nil)
	must(t, err)
	if d.Keys, _, err = c.KV().List("", &api.QueryOptions{Token: d.Token.SecretID}); len(d.Keys) == 0 {
		t.Fatalf("KV().List() with token %s = 0 keys, %v; want at least one", accessor, err)
	}
	d.Sessions, _, err = c.Session().List(nil)
	must(t, err)
	d.Queries, _, err = c.PreparedQuery().List(nil)
	must(t, err)
	d.Proxies, _, err = c.Catalog().Service("proxy", "", nil)
	must(t, err)
	for _, p := range d.Proxies {
		p.CreateIndex, p.ModifyIndex = 0, 0 // early releases of Consul reset them in a restore
	}
	return d
}
