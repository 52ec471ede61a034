//go:build interop

package interop

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
)

// nomadConfig keeps Nomad on loopback: it neither checks for updates nor asks the metadata services of clouds.
const nomadConfig = `
data_dir             = "%[1]s/data"
disable_update_check = true
ports {
  http = %[2]d
  rpc  = %[3]d
  serf = %[4]d
}
client {
  cpu_total_compute        = 2000
  gc_disk_usage_threshold  = 100
  gc_inode_usage_threshold = 100
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean"
    "driver.allowlist"     = "raw_exec"
  }
}
consul {
  address   = %[5]q
  token     = %[6]q
  ssl       = true
  ca_file   = "%[1]s/ca.pem"
  cert_file = "%[1]s/cert.pem"
  key_file  = "%[1]s/key.pem"
  service_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
  task_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
}
`

const nomadRules = `agent_prefix "" { policy = "read" }
node_prefix "" { policy = "write" }
service_prefix "" { policy = "write" }`

// nomadJob has a service whose check prints what the template has rendered.
const nomadJob = `
job "web" {
  group "web" {
    task "web" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = ["600"]
      }
      consul {}
      template {
        data        = "{{ key \"web/colour\" }}"
        destination = "local/colour"
      }
      service {
        name = "web"
        check {
          type     = "script"
          command  = "/bin/cat"
          args     = ["${NOMAD_TASK_DIR}/colour"]
          interval = "1s"
          timeout  = "10s"
        }
      }
    }
  }
}
`

// startNomad starts a Nomad agent that is server and client, and returns its URL. The agent does not run as root,
// since it would create cgroups and mounts.
func startNomad(t *testing.T, program string, a *agent) string {
	t.Helper()
	dir, ports := t.TempDir(), freePorts(t, 3)
	files := credentials(t)
	files["nomad.hcl"] = fmt.Sprintf(nomadConfig, dir, ports[0], ports[1], ports[2], a.address(),
		createToken(t, a, "nomad", nomadRules))
	for name, text := range files {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	command := []string{program, "agent", "-dev", "-log-level", "info", "-config", filepath.Join(dir, "nomad.hcl")}
	if os.Getuid() == 0 {
		const nobody = 65534
		must(t, os.Chmod(filepath.Dir(dir), 0o755))
		must(t, os.Chown(dir, nobody, nobody))
		command = slices.Concat([]string{"setpriv", fmt.Sprint("--reuid=", nobody), fmt.Sprint("--regid=", nobody),
			"--clear-groups"}, command)
	}
	p := startOffline(t, dir, command...)
	t.Cleanup(func() { // after SIGKILL, tasks would keep running
		_ = p.cmd.Process.Signal(os.Interrupt) // it may have exited already
		select {
		case <-p.done:
		case <-time.After(stepTimeout):
		}
	})
	url := fmt.Sprint("http://127.0.0.1:", ports[0])
	eventually(t, "Nomad's client is ready", func() error {
		var nodes []struct{ Status string }
		err := callJSON("GET", url+"/v1/nodes", "", nil, &nodes)
		if err == nil && (len(nodes) != 1 || nodes[0].Status != "ready") {
			err = fmt.Errorf("nodes = %v, want one that is ready", nodes)
		}
		return err
	})
	return url
}

// loginGrants returns the service identities and roles of the tokens that Nomad's workloads hold, one text for each token.
func loginGrants(t *testing.T, a *agent) (grants []string) {
	t.Helper()
	tokens, _, err := a.ACL().TokenListFiltered(api.ACLTokenFilterOptions{AuthMethod: "nomad-workloads"}, nil)
	must(t, err)
	for _, token := range tokens {
		text := ""
		for _, identity := range token.ServiceIdentities {
			text += "service " + identity.ServiceName
		}
		for _, role := range token.Roles {
			text += "role " + role.Name
		}
		grants = append(grants, text)
	}
	slices.Sort(grants)
	return grants
}

func TestNomadWorkloadIdentity(t *testing.T) {
	program := requireCondaProgram(t, "nomad")
	if !*secure {
		t.Skip("workload identity needs ACLs: run with -secure")
	}
	c := startCluster(t, "", "")
	url := startNomad(t, program, c.client)
	t.Setenv("NOMAD_ADDR", url)
	t.Setenv("CHECKPOINT_DISABLE", "1")
	t.Setenv(api.HTTPAddrEnvName, c.client.address())
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "web.nomad"), []byte(nomadJob), 0o600))
	nomad := func(args ...string) { output(t, dir, program, args...) }
	runJob := func(colour string) {
		_, err := c.client.KV().Put(&api.KVPair{Key: "web/colour", Value: []byte(colour)}, nil)
		must(t, err)
		nomad("job", "run", "-detach", "web.nomad")
	}
	await := func(step string, wantChecks, wantGrants []string) {
		t.Helper()
		eventually(t, step, func() error {
			found, _, err := c.server.Health().Checks("web", nil)
			must(t, err)
			var checks []string
			for _, check := range found {
				checks = append(checks, check.Status+" "+check.Output)
			}
			if grants := loginGrants(t, c.server); !slices.Equal(checks, wantChecks) || !slices.Equal(grants, wantGrants) {
				return fmt.Errorf("the checks are %q, and the tokens grant %q; want %q and %q", checks, grants, wantChecks, wantGrants)
			}
			return nil
		})
	}

	nomad("setup", "consul", "-y", "-jwks-url", url+"/.well-known/jwks.json")
	runJob("red")
	loggedIn := []string{"role nomad-default-tasks", "service web"}
	await("the service and the task log in", []string{"passing red"}, loggedIn)

	nomad("job", "stop", "-detach", "web")
	await("they log out, and the service is deregistered", nil, nil)

	nomad("operator", "root", "keyring", "rotate", "-now")
	runJob("blue")
	await("they log in with JWTs signed by a new key", []string{"passing blue"}, loggedIn)
}
